#include "core/state/subject_builder.h"

namespace dkron::state {
namespace {

// At any depth, which the parser has limited.
bool has_unknown_fields(const google::protobuf::Message& message) {
  const google::protobuf::Reflection& access = *message.GetReflection();
  const google::protobuf::Descriptor& type = *message.GetDescriptor();
  if (!access.GetUnknownFields(message).empty()) return true;
  for (int i = 0; i < type.field_count(); ++i) {
    const google::protobuf::FieldDescriptor* field = type.field(i);
    if (field->cpp_type() != google::protobuf::FieldDescriptor::CPPTYPE_MESSAGE) continue;
    if (field->is_repeated()) {
      for (int left = access.FieldSize(message, field); left > 0; --left) {
        if (has_unknown_fields(access.GetRepeatedMessage(message, field, left - 1))) return true;
      }
    } else if (access.HasField(message, field) &&
               has_unknown_fields(access.GetMessage(message, field))) {
      return true;
    }
  }
  return false;
}

}  // namespace

Result<void> parse_client_write(std::string_view payload, google::protobuf::Message* message) {
  if (!parse_into(payload, message))
    return invalid("the write is not a valid " + message->GetTypeName() + " message");
  if (!has_unknown_fields(*message)) return {};
  return invalid("the write has fields that the leader does not support; upgrade the leader");
}

}  // namespace dkron::state
