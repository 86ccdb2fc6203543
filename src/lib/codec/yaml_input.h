// The text that yaml-cpp reads, with a limit on how far it may scan ahead of what it has parsed.
//
// yaml-cpp queues the tokens of a [...] or {...} to its end before it reports the first, at up to
// 300 bytes each. For use in this directory only, by one thread at a time.
#pragma once

#include <array>
#include <cstddef>
#include <streambuf>
#include <string_view>

namespace dkron::codec {

class YamlInput final : public std::streambuf {
 public:
  // Of the characters that can start or separate tokens.
  static constexpr std::size_t kPunctuationLimit = 50'000;

  // `text` must outlive this. Reading throws an Error at the limit.
  explicit YamlInput(std::string_view text) : text_(text) {}

  // The parser has reported a value that starts at `offset`.
  void on_parsed(std::size_t offset) {
    parsed_ = offset;
    punctuation_ = 0;
  }

 private:
  int_type underflow() override;
  [[noreturn]] void refuse() const;

  std::string_view text_;
  std::array<char, 1024> chunk_{};
  std::size_t read_ = 0;
  std::size_t parsed_ = 0;
  std::size_t punctuation_ = 0;
};

}  // namespace dkron::codec
