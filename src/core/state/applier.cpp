#include "core/state/applier.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include "domain/model/rows.h"
#include "storage/store/keys.h"

namespace dkron::state {

namespace keys = store::keys;

std::string to_row_bytes(const google::protobuf::MessageLite& message) {
  std::string bytes(message.ByteSizeLong(), '\0');
  google::protobuf::io::ArrayOutputStream stream(bytes.data(), static_cast<int>(bytes.size()));
  google::protobuf::io::CodedOutputStream coded(&stream);
  coded.SetSerializationDeterministic(true);
  message.SerializeWithCachedSizes(&coded);
  coded.Trim();
  return bytes;
}

// The answer is kept for those who ask again, so it is part of the replicated state.
raft::Outcome accept(const google::protobuf::MessageLite& answer) {
  return raft::Outcome{ErrorCode::Ok, {}, to_row_bytes(answer)};
}

Result<raft::Outcome> Applier::apply(const raft::CommandView& command) {
  const auto kind = static_cast<Kind>(command.kind);
  defers_groups_ = kind == Kind::Started || kind == Kind::Done;
  if (!defers_groups_) write_deferred();
  batch_.set_save_point();
  const std::size_t changes_before = changes_.size();
  auto outcome = dispatch(command);
  if (!outcome) return outcome;
  if (outcome->code != ErrorCode::Ok) {
    batch_.roll_back_to_save_point();
    changes_.resize(changes_before);
    failing_jobs_.clear();
  }
  if (auto disabled = disable_failing_jobs(); !disabled) return fail(disabled.error());
  if (!defers_groups_) groups_.clear();
  return outcome;
}

Result<raft::Outcome> Applier::dispatch(const raft::CommandView& command) {
  const CommandInfo* info = find_command(static_cast<Kind>(command.kind));
  if (info != nullptr && command.version == kCommandVersion)
    return info->apply(*this, command.payload);
  return fail(ErrorCode::Internal,
              "the Raft log contains a command of kind " + std::to_string(command.kind) +
                  ", version " + std::to_string(command.version) +
                  ", which this version of dkron does not support: upgrade this server");
}

Result<std::optional<Applier::FoundJob>> Applier::find_job(const std::string& name) {
  auto definition = find<store::JobDefinition>(keys::definition(name));
  if (!definition) return fail(definition.error());
  if (!*definition) return std::nullopt;
  auto state = find<store::JobState>(keys::state((*definition)->uid()));
  if (!state) return fail(state.error());
  if (!*state) return fail(ErrorCode::Corrupt, "store: job " + name + " has no state row");
  return FoundJob{std::move(**definition), std::move(**state)};
}

Result<std::optional<Applier::FoundJob>> Applier::find_job(std::uint64_t uid) {
  auto state = find<store::JobState>(keys::state(uid));
  if (!state) return fail(state.error());
  if (!*state) return std::nullopt;
  auto definition = find<store::JobDefinition>(keys::definition((*state)->name()));
  if (!definition) return fail(definition.error());
  if (!*definition)
    return fail(ErrorCode::Corrupt, "store: job " + (*state)->name() + " has no definition");
  return FoundJob{std::move(**definition), std::move(**state)};
}

Result<std::optional<Applier::RunnableJob>> Applier::find_runnable_job(std::uint64_t uid) {
  auto state = find<store::JobState>(keys::state(uid));
  if (!state) return fail(state.error());
  if (!*state) return std::nullopt;
  auto bytes = batch_.get(keys::definition((*state)->name()));
  if (!bytes) return fail(bytes.error());
  if (!*bytes)
    return fail(ErrorCode::Corrupt, "store: job " + (*state)->name() + " has no definition");
  auto parsed = definitions_ != nullptr ? definitions_->parse(uid, std::move(**bytes))
                                        : DefinitionCache().parse(uid, std::move(**bytes));
  if (parsed == nullptr)
    return fail(ErrorCode::Corrupt, "store: unreadable row " + keys::definition((*state)->name()));
  return RunnableJob{std::move(parsed), std::move(**state)};
}

void Applier::put_state(const store::JobDefinition& definition, store::JobState* state,
                        bool definition_changed) {
  state->set_version(index_);
  put(keys::state(state->uid()), *state);
  changes_.push_back(JobChanged{summarize(definition, *state), definition_changed,
                                definition_changed ? terms_of(definition) : nullptr});
}

Result<store::ClusterState> Applier::cluster() {
  auto row = find<store::ClusterState>(std::string(keys::kCluster));
  if (!row) return fail(row.error());
  return row->value_or(store::ClusterState());
}

}  // namespace dkron::state
