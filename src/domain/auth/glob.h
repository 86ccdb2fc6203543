// Glob: a pattern of a policy, for paths and for names.
//
// `*` matches any text without a slash, `**` any text, `?` one byte other than a slash, and `{a,b}`
// one of its alternatives. Matching takes at most pattern length times text length steps. An
// immutable value.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/base/error.h"

namespace dkron::auth {

class Glob {
 public:
  static constexpr std::size_t kLimitBytes = 512;
  static constexpr std::size_t kAlternativesLimit = 64;

  static Result<Glob> parse(std::string_view pattern);

  bool matches(std::string_view text) const;
  const std::string& text() const { return text_; }

  // A pattern without braces. Every match starts with `prefix`. A Literal has no wildcard, and a
  // Prefix has nothing but a final `*` or `**`.
  struct Alternative {
    enum class Kind { Literal, Prefix, General };
    Kind kind = Kind::Literal;
    std::string pattern;
    std::string prefix;
  };
  const std::vector<Alternative>& alternatives() const { return alternatives_; }

 private:
  Glob(std::string text, std::vector<Alternative> alternatives)
      : text_(std::move(text)), alternatives_(std::move(alternatives)) {}

  std::string text_;
  std::vector<Alternative> alternatives_;
};

}  // namespace dkron::auth
