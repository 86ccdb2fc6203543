#include "core/state/typed_rows.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/wire_format_lite.h>

#include <algorithm>

#include "domain/model/encoded_field.h"

namespace dkron::state {

using google::protobuf::internal::WireFormatLite;

std::string to_row_bytes(const google::protobuf::MessageLite& message) {
  std::string bytes(message.ByteSizeLong(), '\0');
  google::protobuf::io::ArrayOutputStream stream(bytes.data(), static_cast<int>(bytes.size()));
  google::protobuf::io::CodedOutputStream coded(&stream);
  coded.SetSerializationDeterministic(true);
  message.SerializeWithCachedSizes(&coded);
  coded.Trim();
  return bytes;
}

std::string join_fields(std::initializer_list<std::pair<int, std::string_view>> fields) {
  std::size_t limit = 0;
  for (const auto& field : fields) limit += model::kFieldHeaderLimitBytes + field.second.size();
  std::string bytes;
  bytes.reserve(limit);
  for (const auto& [number, value] : fields)
    std::ranges::copy(
        value, reinterpret_cast<char*>(model::append_encoded_field(&bytes, number, value.size())));
  return bytes;
}

std::optional<std::uint64_t> count_field(std::string_view bytes, int number) {
  google::protobuf::io::CodedInputStream stream(reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                                static_cast<int>(bytes.size()));
  std::uint64_t count = 0;
  while (const std::uint32_t tag = stream.ReadTag()) {
    if (!WireFormatLite::SkipField(&stream, tag)) return std::nullopt;
    if (WireFormatLite::GetTagFieldNumber(tag) == number) ++count;
  }
  return stream.ConsumedEntireMessage() ? std::optional(count) : std::nullopt;
}

bool parse_into(std::string_view bytes, google::protobuf::MessageLite* message) {
  return message->ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

Result<bool> read_into(const store::Reader& reader, std::string_view key,
                       google::protobuf::MessageLite* message) {
  DK_ASSIGN(const auto& bytes, reader.get(key));
  if (bytes && !message->ParseFromString(*bytes))
    return fail(ErrorCode::Corrupt, "store: unreadable row " + std::string(key));
  return bytes.has_value();
}

Result<bool> has_rows(const store::Reader& reader, std::string_view from, std::string_view to) {
  bool is_found = false;
  DK_TRY(reader.scan(from, to, [&is_found](std::string_view, std::string_view) {
    is_found = true;
    return false;
  }));
  return is_found;
}

Result<std::uint64_t> count_rows(const store::Reader& reader, std::string_view prefix) {
  std::uint64_t count = 0;
  DK_TRY(reader.scan(prefix, store::keys::end_of(prefix),
                     [&count](std::string_view, std::string_view) {
                       ++count;
                       return true;
                     }));
  return count;
}

}  // namespace dkron::state
