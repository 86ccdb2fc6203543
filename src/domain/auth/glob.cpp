#include "domain/auth/glob.h"

#include <algorithm>
#include <array>
#include <bit>

#include "lib/base/text/lists.h"
#include "lib/base/try.h"

namespace dkron::auth {
namespace {

using Choices = std::vector<std::string_view>;

// Takes the next piece off a pattern: the text up to a brace, or the alternatives between braces.
Result<Choices> take_choices(std::string_view* rest) {
  const bool is_group = rest->front() == '{';
  const std::size_t end = rest->find_first_of("{}", is_group ? 1 : 0);
  if (is_group ? end == std::string_view::npos || (*rest)[end] != '}' : end == 0)
    return invalid("its braces are nested or unbalanced");
  const std::string_view piece = rest->substr(0, end);
  rest->remove_prefix(piece.size() + (is_group ? 1 : 0));
  return is_group ? split_at(piece.substr(1), ',') : Choices{piece};
}

// The positions in a text at which the pattern so far can end, one bit each. A step of the pattern
// moves all of them at once, so nothing backtracks and braces are never expanded.
template <std::size_t kWords>
class Positions {
 public:
  Positions() = default;
  explicit Positions(std::size_t at) { all_[at / 64] = std::uint64_t{1} << (at % 64); }

  bool has(std::size_t at) const { return (all_[at / 64] >> (at % 64) & 1) != 0; }

  bool has_star() const { return has_star_; }
  // Beyond the text if there is none.
  std::size_t lowest() const {
    std::size_t word = 0;
    while (word + 1 < kWords && all_[word] == 0) ++word;
    return 64 * word + static_cast<std::size_t>(std::countr_zero(all_[word]));
  }

  void add(const Positions& other) {
    for (std::size_t i = 0; i < kWords; ++i) {
      all_[i] |= other.all_[i];
      after_star_[i] =
          (has_star_ ? after_star_[i] : 0) | (other.has_star_ ? other.after_star_[i] : 0);
    }
    has_star_ = has_star_ || other.has_star_;
  }

  // Moves past one byte of `allowed`. False if no position remains.
  bool pass_one(const std::uint64_t* allowed) {
    std::uint64_t carry = 0;
    std::uint64_t any = 0;
#pragma GCC unroll 16
    for (std::size_t i = 0; i < kWords; ++i) {
      const std::uint64_t moving = all_[i] & allowed[i];
      all_[i] = moving << 1 | carry;
      carry = moving >> 63;
      any |= moving;
    }
    has_star_ = false;
    return any != 0;
  }

  // The carry of an addition runs from each position to the end of its stretch of `allowed` bytes.
  // A second star in a row reaches every later position.
  void pass_star(const std::uint64_t* allowed) {
    std::uint64_t later = 0;
    for (std::size_t i = 0; has_star_ && i < kWords; ++i) {
      all_[i] |= later | after_star_[i] | (0 - after_star_[i]);
      if (after_star_[i] != 0) later = ~std::uint64_t{0};
    }
    std::uint64_t carry = 0;
#pragma GCC unroll 16
    for (std::size_t i = 0; i < kWords; ++i) {
      const std::uint64_t moving = all_[i] & allowed[i];
      const std::uint64_t sum = moving + allowed[i] + carry;
      carry = (moving | (allowed[i] & ~sum)) >> 63;
      after_star_[i] = all_[i] |= sum ^ allowed[i];
    }
    has_star_ = true;
  }

 private:
  std::array<std::uint64_t, kWords> all_{};
  std::array<std::uint64_t, kWords> after_star_{};  // Valid only if has_star_.
  bool has_star_ = false;
};

// Within the last segment of a text, a star reaches every later position. So each literal between
// two stars is best matched at its first occurrence. This moves `star` past such literals, and
// returns the position after them, or npos if one is missing.
std::size_t pass_literals(std::string_view pattern, std::size_t* star, std::string_view text,
                          std::size_t position) {
  while (position != std::string_view::npos) {
    const std::size_t first = *star + 1;
    std::size_t end = first;
    while (end < pattern.size() && pattern[end] != '*' && pattern[end] != '{' &&
           pattern[end] != '?')
      ++end;
    if (end == pattern.size() || pattern[end] != '*') break;
    const std::string_view literal = pattern.substr(first, end - first);
    const bool is_next =
        literal.size() == 1 && position < text.size() && text[position] == literal[0];
    if (!is_next) position = text.find(literal, position);
    if (position != std::string_view::npos) position += literal.size();
    *star = end;
  }
  return position;
}

// The index has a row for each byte value, with the positions of that byte in the text. The row of
// `?` has those of all bytes but the slash.
template <std::size_t kWords>
bool matches_from(std::size_t start, std::string_view pattern, std::string_view text,
                  std::vector<std::uint64_t>* index) {
  const auto row = [index](char c) { return &(*index)[static_cast<unsigned char>(c) * kWords]; };
  if (index->empty()) {
    index->resize(256 * kWords);
    for (std::size_t at = 0; at < text.size(); ++at) {
      row(text[at])[at / 64] |= std::uint64_t{1} << (at % 64);
      if (text[at] != '/') row('?')[at / 64] |= std::uint64_t{1} << (at % 64);
    }
  }
  Positions<kWords> reached(start);
  Positions<kWords> before_group;
  Positions<kWords> after_group;
  bool is_in_group = false;
  std::size_t stars = 0;  // In a row. Those after the second add nothing.
  const std::size_t last_segment = text.rfind('/') + 1;
  for (std::size_t at = start; at < pattern.size(); ++at) {
    const char c = pattern[at];
    if (c == '*' && !is_in_group && !reached.has_star() && reached.lowest() >= last_segment) {
      const std::size_t position = pass_literals(pattern, &at, text, reached.lowest());
      if (position > text.size()) return false;
      reached = Positions<kWords>(position);
    }
    stars = c == '*' ? stars + 1 : 0;
    if (c == '{') {
      is_in_group = true;
      before_group = reached;
      after_group = {};
    } else if (c == ',' && is_in_group) {
      after_group.add(reached);
      reached = before_group;
    } else if (c == '}') {
      is_in_group = false;
      reached.add(after_group);
    } else if (c == '*') {
      if (stars <= 2) reached.pass_star(row('?'));
    } else if (!reached.pass_one(row(c)) && !is_in_group) {
      return false;
    }
  }
  return reached.has(text.size());
}

}  // namespace

Result<Glob> Glob::parse(std::string_view pattern) {
  if (pattern.empty()) return invalid("it is empty");
  if (pattern.size() > kLimitBytes) return invalid("it is longer than 512 bytes");
  if (pattern.contains("{{")) return invalid("templates are not supported");
  if (pattern.find_first_of("[]\\") != std::string_view::npos)
    return invalid("character classes and escapes are not supported; use ? or {a,b}");
  Glob glob;
  glob.text_ = pattern;
  glob.prefix_bytes_ = std::min(pattern.find_first_of("*?{"), pattern.size());
  std::size_t alternatives = 1;
  bool has_star = false;  // In a choice that has nothing but stars.
  while (!pattern.empty()) {
    DK_ASSIGN(const Choices choices, take_choices(&pattern));
    alternatives *= choices.size();
    if (alternatives > kAlternativesLimit) return invalid("it has over 64 alternatives");
    std::size_t shortest = kLimitBytes;
    for (const std::string_view choice : choices) {
      const auto stars = static_cast<std::size_t>(std::ranges::count(choice, '*'));
      shortest = std::min(shortest, choice.size() - stars);
      has_star = has_star || (stars > 0 && stars == choice.size());
    }
    glob.shortest_bytes_ += shortest;
  }
  glob.matches_every_name_ = has_star && glob.shortest_bytes_ == 0;
  return glob;
}

bool Glob::matches(const Text& text) const {
  const std::string_view bytes = text.bytes_;
  const std::string_view pattern = text_;
  if (bytes.size() < shortest_bytes_ || !bytes.starts_with(pattern.substr(0, prefix_bytes_)))
    return false;
  const std::string_view rest = pattern.substr(prefix_bytes_);
  if (rest.empty()) return bytes.size() == prefix_bytes_;
  if (rest == "**") return true;
  if (rest == "*") return bytes.find('/', prefix_bytes_) == std::string_view::npos;
  if (bytes.size() < 64) return matches_from<1>(prefix_bytes_, pattern, bytes, &text.index_);
  if (bytes.size() < 320) return matches_from<5>(prefix_bytes_, pattern, bytes, &text.index_);
  return bytes.size() <= kTextLimitBytes &&
         matches_from<kTextLimitBytes / 64 + 1>(prefix_bytes_, pattern, bytes, &text.index_);
}

std::vector<Glob::Alternative> Glob::expand() const {
  std::vector<std::string> patterns{""};
  for (std::string_view rest = text_; !rest.empty();) {
    const Choices choices = take_choices(&rest).value();
    std::vector<std::string> longer;
    for (const std::string_view choice : choices) {
      for (const std::string& pattern : patterns) longer.emplace_back(pattern).append(choice);
    }
    patterns = std::move(longer);
  }
  std::vector<Alternative> alternatives;
  for (std::string& one : patterns) {
    std::string prefix = one.substr(0, one.find_first_of("*?"));
    const std::string_view rest = std::string_view(one).substr(prefix.size());
    using Kind = Alternative::Kind;
    Kind kind = rest == "*" || rest == "**" ? Kind::Prefix : Kind::General;
    if (rest.empty()) kind = Kind::Literal;
    alternatives.push_back({kind, std::move(one), std::move(prefix)});
  }
  return alternatives;
}

}  // namespace dkron::auth
