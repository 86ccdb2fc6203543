#include "lib/codec/source_text.h"

#include <algorithm>
#include <utility>

namespace dkron::codec {

Result<SourceText> SourceText::decode(std::string_view bytes) {
  SourceText source;
  // UTF-16 and UTF-32 start with a byte order mark or have a zero byte in their first character.
  const std::string_view first_bytes = bytes.substr(0, 2);
  if (first_bytes.find_first_of(std::string_view("\0\xff", 2)) == std::string_view::npos) {
    source.original_ = bytes.substr(bytes.starts_with("\xef\xbb\xbf") ? 3 : 0);
    return source;
  }
  auto text = decode_saved_text(std::string(bytes));
  if (!text) return fail(text.error());
  source.converted_ = std::make_unique<const std::string>(std::move(*text));
  return source;
}

TextPosition PositionFinder::at(std::size_t offset) {
  offset = std::clamp(offset, offset_, text_.size());
  const TextPosition step = position_in(text_.substr(offset_), offset - offset_);
  position_.column = step.line == 1 ? position_.column + step.column - 1 : step.column;
  position_.line += step.line - 1;
  offset_ = offset;
  return position_;
}

std::unexpected<Error> invalid_at(TextPosition position, std::string_view cause) {
  return invalid(position.to_string() + ": " + std::string(cause));
}

}  // namespace dkron::codec
