#include "extensions/executor/grpc/wire_fields.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/unknown_field_set.h>

#include <cstdint>

namespace dkron::executor {

bool visit_wire_fields(std::string_view message,
                       const std::function<bool(int number, std::string_view value)>& visit) {
  enum WireType { Varint = 0, Fixed64 = 1, Delimited = 2, Fixed32 = 5 };
  const int size = static_cast<int>(message.size());
  google::protobuf::io::CodedInputStream input(
      reinterpret_cast<const std::uint8_t*>(message.data()), size);
  while (input.CurrentPosition() < size) {
    const std::uint32_t tag = input.ReadTag();
    const int number = static_cast<int>(tag >> 3);
    const std::uint32_t type = tag & 7;
    std::uint64_t varint = 0;
    if (number == 0 || ((type == Varint || type == Delimited) && !input.ReadVarint64(&varint)))
      return false;
    if (type == Delimited) {
      const std::string_view rest =
          message.substr(static_cast<std::size_t>(input.CurrentPosition()));
      if (varint > rest.size() || !visit(number, rest.substr(0, varint))) return false;
      input.Skip(static_cast<int>(varint));
    } else if (type == Fixed64 || type == Fixed32) {
      if (!input.Skip(type == Fixed64 ? 8 : 4)) return false;
    } else if (type != Varint) {
      return false;
    }
  }
  return true;
}

std::string make_wire_field(int number, const std::string& value) {
  google::protobuf::UnknownFieldSet fields;
  fields.AddLengthDelimited(number, value);
  std::string message;
  fields.SerializeToString(&message);
  return message;
}

}  // namespace dkron::executor
