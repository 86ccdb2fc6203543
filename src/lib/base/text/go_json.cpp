#include "lib/base/text/go_json.h"

#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"

namespace dkron::go {
namespace {

bool is_json_space(char c) {
  return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}
// Go takes the byte for a code point.
std::string quote_byte(char c) {
  if (c == '\'') return R"('\'')";
  if (c == '"') return "'\"'";
  const auto byte = static_cast<unsigned char>(c);
  std::string text;
  if (byte < 0x80) {
    text += c;
  } else {
    text += static_cast<char>(0xc0 | (byte >> 6));
    text += static_cast<char>(0x80 | (byte & 0x3f));
  }
  const std::string quoted = quote(text);
  return "'" + quoted.substr(1, quoted.size() - 2) + "'";
}

class Scanner {
 public:
  Scanner(std::string_view text, std::size_t depth_limit)
      : text_(text), depth_limit_(depth_limit) {}

  std::optional<std::string> scan(std::size_t* end) {
    skip_space();
    *end = at_;
    if (at_ == text_.size()) return "EOF";
    const bool is_valid = value();
    *end = at_;
    if (!is_valid) return error_;
    return std::nullopt;
  }

 private:
  bool fail(const std::string& context) {
    error_ = at_ == text_.size() ? "unexpected EOF"
                                 : "invalid character " + quote_byte(text_[at_]) + " " + context;
    return false;
  }
  bool has(char c) const { return at_ < text_.size() && text_[at_] == c; }
  bool has_digit() const { return at_ < text_.size() && is_digit(text_[at_]); }
  bool take(char c) {
    if (!has(c)) return false;
    ++at_;
    return true;
  }
  void skip_space() {
    while (at_ < text_.size() && is_json_space(text_[at_])) ++at_;
  }

  // Not by recursion: a text may nest deeper than a thread's stack allows.
  bool value() {
    for (;;) {
      bool is_first = has('{') || has('[');  // Of what it opens: no comma stands before the next.
      if (is_first ? !enter() : !scalar()) return false;
      for (;; is_first = false, open_.pop_back()) {
        if (open_.empty()) return true;
        skip_space();
        if (!take(is_in_object() ? '}' : ']')) break;
      }
      if (!is_first) {
        if (!take(',')) {
          return fail(is_in_object() ? "after object key:value pair" : "after array element");
        }
        skip_space();
      }
      if (is_in_object() && !key()) return false;
    }
  }

  bool is_in_object() const { return open_.back() == '{'; }

  bool enter() {
    open_ += text_[at_++];
    if (open_.size() <= depth_limit_) return true;
    --at_;
    error_ = kJsonDepthError;
    return false;
  }

  bool key() {
    if (!has('"')) return fail("looking for beginning of object key string");
    if (!string()) return false;
    skip_space();
    if (!take(':')) return fail("after object key");
    skip_space();
    return true;
  }

  bool scalar() {
    const char c = at_ < text_.size() ? text_[at_] : '\0';
    switch (c) {
      case '"': return string();
      case 't': return literal("true");
      case 'f': return literal("false");
      case 'n': return literal("null");
      default: break;
    }
    if (c == '-' || is_digit(c)) return number();
    return fail("looking for beginning of value");
  }

  bool string() {
    ++at_;
    while (at_ < text_.size()) {
      const char c = text_[at_];
      if (c == '"') {
        ++at_;
        return true;
      }
      if (static_cast<unsigned char>(c) < 0x20) return fail("in string literal");
      ++at_;
      if (c == '\\' && !escape()) return false;
    }
    return fail("");
  }

  bool escape() {
    const std::string_view simple = "bfnrt\\/\"";
    if (at_ < text_.size() && simple.find(text_[at_]) != std::string_view::npos) {
      ++at_;
      return true;
    }
    if (!take('u')) return fail("in string escape code");
    for (int i = 0; i < 4; ++i, ++at_) {
      if (at_ == text_.size() || !is_hex(text_[at_])) {
        return fail("in \\u hexadecimal character escape");
      }
    }
    return true;
  }

  bool literal(std::string_view word) {
    for (std::size_t i = 0; i < word.size(); ++i, ++at_) {
      if (!has(word[i])) {
        return fail("in literal " + std::string(word) + " (expecting " + quote_byte(word[i]) + ")");
      }
    }
    return true;
  }

  bool number() {
    take('-');
    if (!take('0')) {
      if (!has_digit()) return fail("in numeric literal");
      digits();
    }
    if (take('.')) {
      if (!has_digit()) return fail("after decimal point in numeric literal");
      digits();
    }
    if (has('e') || has('E')) {
      ++at_;
      if (has('+') || has('-')) ++at_;
      if (!has_digit()) return fail("in exponent of numeric literal");
      digits();
    }
    return true;
  }
  void digits() {
    while (has_digit()) ++at_;
  }

  std::string_view text_;
  std::size_t depth_limit_;
  std::size_t at_ = 0;
  std::string open_;  // The brackets around at_.
  std::string error_;
};

}  // namespace

std::optional<std::string> json_error(std::string_view text, std::size_t* end,
                                      std::size_t depth_limit) {
  return Scanner(text, depth_limit).scan(end);
}

}  // namespace dkron::go
