#include "lib/base/text/json_writer.h"

#include <fmt/format.h>

#include <array>
#include <utility>

#include "lib/base/assert.h"
#include "lib/base/text/go_text.h"

namespace dkron {
namespace {

constexpr auto kIsPlainInJson = [] {
  std::array<bool, 256> is_plain{};
  for (std::size_t c = ' '; c < 0x80; ++c)
    is_plain[c] = c != '"' && c != '\\' && c != '<' && c != '>' && c != '&';
  return is_plain;
}();

[[gnu::noinline]] void append_json_escape(std::string* out, char32_t rune) {
  switch (rune) {
    case '"': *out += "\\\""; break;
    case '\\': *out += "\\\\"; break;
    case '\n': *out += "\\n"; break;
    case '\r': *out += "\\r"; break;
    case '\t': *out += "\\t"; break;
    case '\b': *out += "\\b"; break;
    case '\f': *out += "\\f"; break;
    case 0xFFFD: *out += "\xEF\xBF\xBD"; break;
    default:
      *out += "\\u";
      for (int shift = 12; shift >= 0; shift -= 4) *out += "0123456789abcdef"[rune >> shift & 15];
  }
}

}  // namespace

JsonWriter JsonWriter::object() {
  JsonWriter json;
  json.begin_object();
  return json;
}

JsonWriter JsonWriter::array() {
  JsonWriter json;
  json.begin_array();
  return json;
}

JsonWriter& JsonWriter::begin_object() {
  return open('{', '}');
}

JsonWriter& JsonWriter::begin_array() {
  return open('[', ']');
}

JsonWriter& JsonWriter::open(char opening, char closing) {
  separate();
  text_ += opening;
  closing_ += closing;
  needs_comma_ = false;
  return *this;
}

JsonWriter& JsonWriter::end(std::string_view space_before) {
  DK_ASSERT(!closing_.empty());
  text_.append(space_before).push_back(closing_.back());
  closing_.pop_back();
  needs_comma_ = true;
  return *this;
}

JsonWriter& JsonWriter::key(std::string_view name) {
  DK_ASSERT(closing_.ends_with('}'));
  write(name);
  text_ += ':';
  needs_comma_ = false;
  return *this;
}

// The most frequent calls are flattened, because GCC would otherwise not inline push_back().
[[gnu::flatten]] JsonWriter& JsonWriter::key(RawJson name) {
  DK_ASSERT(closing_.ends_with('}'));
  write(name);
  text_ += ':';
  needs_comma_ = false;
  return *this;
}

JsonWriter& JsonWriter::space(std::string_view text) {
  write(RawJson{text});
  needs_comma_ = false;
  return *this;
}

std::string JsonWriter::take() {
  while (!closing_.empty()) end();
  needs_comma_ = false;
  return std::exchange(text_, {});
}

void JsonWriter::separate() {
  if (std::exchange(needs_comma_, true)) text_ += ',';
}

[[gnu::flatten]] JsonWriter& JsonWriter::write(RawJson json) {
  separate();
  text_ += json.text;
  return *this;
}

[[gnu::flatten]] JsonWriter& JsonWriter::write(std::string_view text) {
  separate();
  text_ += '"';
  std::size_t copied = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (kIsPlainInJson[static_cast<unsigned char>(text[at])]) continue;
    std::size_t size = 0;
    const char32_t rune = go::decode_rune(text.substr(at), &size);
    if (size == 1 || rune == 0x2028 || rune == 0x2029) {
      text_ += text.substr(copied, at - copied);
      append_json_escape(&text_, rune);
      copied = at + size;
    }
    at += size - 1;
  }
  if (copied < text.size()) text_ += text.substr(copied);
  text_ += '"';
  return *this;
}

JsonWriter& JsonWriter::write(std::int64_t number) {
  const fmt::format_int digits(number);
  return write(RawJson{{digits.data(), digits.size()}});
}

JsonWriter& JsonWriter::write(std::uint64_t number) {
  const fmt::format_int digits(number);
  return write(RawJson{{digits.data(), digits.size()}});
}

JsonWriter& JsonWriter::write(Instant time) {
  return value(format_rfc3339(time));
}

JsonWriter& JsonWriter::write(Duration duration) {
  return value(format_duration(duration));
}

}  // namespace dkron
