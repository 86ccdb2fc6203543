// Glob: a pattern of a policy, for paths and for names.
//
// `*` matches any text without a slash, `**` any text, `?` one byte other than a slash, and `{a,b}`
// one of its alternatives. Parsing and matching are linear in the length of the pattern. An
// immutable value.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/error.h"

namespace dkron::auth {

class Glob {
 public:
  static constexpr std::size_t kLimitBytes = 512;
  static constexpr std::size_t kAlternativesLimit = 64;
  // A longer text matches only a pattern that is a prefix followed by `*` or `**`. The longest path
  // that names an object, an execution of a job, has fewer than 600 bytes.
  static constexpr std::size_t kTextLimitBytes = 639;

  // A text to match against many patterns, which share its index. It refers to the caller's bytes,
  // and belongs to one thread.
  class Text {
   public:
    explicit Text(std::string_view bytes) : bytes_(bytes) {}

   private:
    friend class Glob;
    std::string_view bytes_;
    mutable std::vector<std::uint64_t> index_;  // Built when a pattern first needs it.
  };

  static Result<Glob> parse(std::string_view pattern);

  bool matches(const Text& text) const;
  bool matches(std::string_view text) const { return matches(Text(text)); }
  bool matches_every_name() const { return matches_every_name_; }
  const std::string& text() const { return text_; }

  // A pattern without braces. Every match starts with `prefix`. A Literal has no wildcard, and a
  // Prefix has nothing but a final `*` or `**`.
  struct Alternative {
    enum class Kind { Literal, Prefix, General };
    Kind kind = Kind::Literal;
    std::string pattern;
    std::string prefix;
  };
  // The result can be 64 times as large as the pattern, so the main loop must not ask for it.
  std::vector<Alternative> expand() const;

 private:
  Glob() = default;

  std::string text_;
  std::size_t prefix_bytes_ = 0;    // Before the first wildcard or brace.
  std::size_t shortest_bytes_ = 0;  // No shorter text matches.
  bool matches_every_name_ = false;
};

}  // namespace dkron::auth
