#include "domain/model/encoded_field.h"

#include <google/protobuf/io/coded_stream.h>

#include "lib/base/assert.h"

namespace dkron::model {

std::uint8_t* append_encoded_field(std::string* message, int number, std::size_t size) {
  using Stream = google::protobuf::io::CodedOutputStream;
  constexpr std::uint32_t kLengthDelimited = 2;
  DK_ASSERT(number > 0);
  const std::uint32_t tag = static_cast<std::uint32_t>(number) << 3U | kLengthDelimited;
  const std::size_t start = message->size();
  message->resize(start + Stream::VarintSize32(tag) + Stream::VarintSize64(size) + size);
  auto* const header = reinterpret_cast<std::uint8_t*>(message->data() + start);
  return Stream::WriteVarint64ToArray(size, Stream::WriteTagToArray(tag, header));
}

}  // namespace dkron::model
