#include "domain/auth/glob.h"

#include <algorithm>
#include <bitset>

namespace dkron::auth {
namespace {

Result<std::vector<std::string>> expand_braces(std::string_view rest) {
  std::vector<std::string> patterns{""};
  while (!rest.empty()) {
    const std::string_view plain = rest.substr(0, rest.find_first_of("{}"));
    for (std::string& pattern : patterns) pattern += plain;
    rest.remove_prefix(plain.size());
    if (rest.empty()) break;
    const std::size_t close = rest.find_first_of("{}", 1);
    if (rest.front() != '{' || close == std::string_view::npos || rest[close] != '}')
      return invalid("its braces are nested or unbalanced");
    std::vector<std::string> longer;
    for (std::size_t from = 1; from <= close;) {
      const std::size_t to = std::min(rest.find(',', from), close);
      for (const std::string& pattern : patterns)
        longer.push_back(pattern + std::string(rest.substr(from, to - from)));
      if (longer.size() > Glob::kAlternativesLimit) return invalid("it has over 64 alternatives");
      from = to + 1;
    }
    patterns = std::move(longer);
    rest.remove_prefix(close + 1);
  }
  return patterns;
}

// Tracks all positions in the pattern that the text so far can reach, so it never backtracks.
bool matches_general(std::string_view pattern, std::string_view text) {
  using Positions = std::bitset<Glob::kLimitBytes + 1>;
  const auto skip_stars = [pattern](Positions& positions) {
    for (std::size_t i = 0; i < pattern.size(); ++i) {
      if (positions[i] && pattern[i] == '*') positions[i + 1] = true;
    }
  };
  Positions reached(1);
  skip_stars(reached);
  for (const char c : text) {
    Positions next;
    for (std::size_t i = 0; i < pattern.size(); ++i) {
      if (!reached[i]) continue;
      if (pattern[i] == '*') {
        if (c != '/' || pattern.substr(i).starts_with("**")) next[i] = true;
      } else if (pattern[i] == '?' ? c != '/' : pattern[i] == c) {
        next[i + 1] = true;
      }
    }
    if (next.none()) return false;
    skip_stars(next);
    reached = next;
  }
  return reached[pattern.size()];
}

}  // namespace

Result<Glob> Glob::parse(std::string_view pattern) {
  if (pattern.empty()) return invalid("it is empty");
  if (pattern.size() > kLimitBytes) return invalid("it is longer than 512 bytes");
  if (pattern.find("{{") != std::string_view::npos) return invalid("templates are not supported");
  if (pattern.find_first_of("[]\\") != std::string_view::npos)
    return invalid("character classes and escapes are not supported; use ? or {a,b}");
  auto patterns = expand_braces(pattern);
  if (!patterns) return fail(patterns.error());
  std::vector<Alternative> alternatives;
  for (std::string& one : *patterns) {
    std::string prefix = one.substr(0, one.find_first_of("*?"));
    const std::string_view rest = std::string_view(one).substr(prefix.size());
    using Kind = Alternative::Kind;
    Kind kind = rest == "*" || rest == "**" ? Kind::Prefix : Kind::General;
    if (rest.empty()) kind = Kind::Literal;
    alternatives.push_back({kind, std::move(one), std::move(prefix)});
  }
  return Glob(std::string(pattern), std::move(alternatives));
}

bool Glob::matches(std::string_view text) const {
  return std::ranges::any_of(alternatives_, [text](const Alternative& one) {
    if (!text.starts_with(one.prefix)) return false;
    const std::string_view pattern = std::string_view(one.pattern).substr(one.prefix.size());
    const std::string_view rest = text.substr(one.prefix.size());
    if (one.kind == Alternative::Kind::Literal) return rest.empty();
    if (one.kind == Alternative::Kind::General) return matches_general(pattern, rest);
    return pattern == "**" || rest.find('/') == std::string_view::npos;
  });
}

}  // namespace dkron::auth
