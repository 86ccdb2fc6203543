#include "core/state/author.h"

#include <google/protobuf/unknown_field_set.h>

#include "core/state/subject_builder.h"
#include "trust.pb.h"

namespace dkron::state {
namespace {

constexpr int kAuthorField = 2047;

}  // namespace

raft::Command with_author(raft::Command command, std::string_view by) {
  const CommandInfo* info = find_command(static_cast<Kind>(command.kind));
  if (by.empty() || info == nullptr || info->origin != Origin::User) return command;
  // That payload is stored as a row, and already names its author.
  if (info->kind == Kind::CreateJoinToken) return command;
  google::protobuf::UnknownFieldSet fields;
  fields.AddLengthDelimited(kAuthorField, caller_text(by));
  std::string bytes;
  fields.SerializeToString(&bytes);
  command.payload += bytes;
  return command;
}

std::string author_of(const raft::CommandView& command) {
  if (static_cast<Kind>(command.kind) == Kind::CreateJoinToken)
    return parse_as<store::JoinToken>(command.payload).created_by();
  google::protobuf::UnknownFieldSet fields;
  fields.ParseFromArray(command.payload.data(), static_cast<int>(command.payload.size()));
  if (fields.empty()) return {};
  const auto& last = fields.field(fields.field_count() - 1);
  const bool is_text = last.type() == google::protobuf::UnknownField::TYPE_LENGTH_DELIMITED;
  return is_text && last.number() == kAuthorField ? std::string(last.length_delimited()) : "";
}

}  // namespace dkron::state
