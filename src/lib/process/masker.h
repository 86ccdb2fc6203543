// Masker: removes the values of secrets from a stream of output, wherever its chunks end.
//
// A byte is hidden if it is part of any occurrence of any pattern, and each stretch of hidden bytes
// becomes one "***". Overlapping secrets therefore leave nothing of each other visible. Bytes that
// may turn out to begin a pattern are held back until the next byte or the end decides.
//
// It is an Aho-Corasick automaton, so the time is linear in the output, however many patterns there
// are. One thread at a time.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

namespace dkron::process {

inline constexpr std::string_view kMaskText = "***";
// Masking a shorter value would garble the output, and the gaps would give the value away.
inline constexpr std::size_t kShortestMaskedBytes = 4;
inline constexpr std::size_t kShortestMaskedLineBytes = 8;
// Of the escaped forms of all values together. The shortest values and lines get theirs first.
inline constexpr std::size_t kEscapedFormsLimitBytes = std::size_t{256} * 1024;

// What to mask for these values: each without the white space around it, each of its lines, since
// programs change line ends and indent, and their escaped forms.
std::vector<std::string> mask_patterns(const std::vector<std::string>& values);

class Masker {
 public:
  explicit Masker(const std::vector<std::string>& patterns);

  // Returns the output that is now decided.
  std::string feed(std::string_view bytes);
  // At the end of the stream: returns what was held back.
  std::string finish();

 private:
  using State = std::uint32_t;  // An index into nodes_. 0 is the root, and never a child.
  struct Node {
    State first_child = 0;
    State next_sibling = 0;
    State fallback = 0;  // The longest proper suffix that is also a node.
    std::uint32_t depth = 0;
    std::uint32_t match_bytes = 0;  // Of the longest pattern that ends here.
    char byte = 0;
  };
  struct Span {
    std::uint64_t begin = 0;
    std::uint64_t end = 0;
  };

  void add_pattern(std::string_view pattern);
  void link_fallbacks();
  State child_of(State state, char byte) const;
  State next_state(State state, char byte) const;
  void hide(Span span);
  std::string release(std::size_t size_bytes);

  std::vector<Node> nodes_{1};
  std::array<State, 256> root_children_{};
  State state_ = 0;
  std::string held_;
  std::uint64_t released_bytes_ = 0;  // The position of held_ in the stream.
  std::deque<Span> hidden_;           // Ordered and disjoint.
  bool ends_with_mask_ = false;
};

// Masks a complete text.
std::string mask_text(const std::vector<std::string>& patterns, std::string_view text);

}  // namespace dkron::process
