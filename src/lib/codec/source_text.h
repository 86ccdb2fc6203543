// The decoded text of a user's file or request body, and positions in it.
//
// Plain values. Each object is used by one thread at a time.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "lib/base/error.h"
#include "lib/base/text/saved_text.h"

namespace dkron::codec {

// The result of decode_saved_text(), without a copy of bytes that are UTF-8 already.
class SourceText {
 public:
  // `bytes` must outlive the result. Moving the result does not invalidate view().
  static Result<SourceText> decode(std::string_view bytes);

  std::string_view view() const { return converted_ ? std::string_view(*converted_) : original_; }

 private:
  std::string_view original_;
  std::unique_ptr<const std::string> converted_;
};

// Finds the positions of ascending offsets in linear time overall.
class PositionFinder {
 public:
  explicit PositionFinder(std::string_view text) : text_(text) {}

  // An offset before the previous one gets the position of the previous one.
  TextPosition at(std::size_t offset);

 private:
  std::string_view text_;
  std::size_t offset_ = 0;
  TextPosition position_;
};

// InvalidArgument: "line 3, column 7: cause".
std::unexpected<Error> invalid_at(TextPosition position, std::string_view cause);

}  // namespace dkron::codec
