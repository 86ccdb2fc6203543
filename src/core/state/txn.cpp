#include "core/state/txn.h"

#include "storage/store/keys.h"

namespace dkron::state {

void Txn::finish() {
  DK_ASSERT(!deferred_dependents_ && failing_jobs_.empty());
  open_groups_.set_deferring(false);
}

void Txn::publish(Change&& change) {
  changes_.push_back(std::move(change));
}

void Txn::put(std::string_view key, const google::protobuf::MessageLite& message) {
  batch_.put(key, to_row_bytes(message));
}

Result<store::ClusterState> Txn::cluster() const {
  return read<store::ClusterState>(store::keys::kCluster);
}

Result<ClusterVersion> Txn::cluster_version() const {
  return cluster().map(cluster_version_of);
}

Result<std::optional<RunnableJob>> Txn::find_runnable_job(std::uint64_t uid) {
  DK_ASSIGN(auto&& state, find<store::JobState>(store::keys::state(uid)));
  if (!state) return std::nullopt;
  const std::string key = store::keys::definition(state->name());
  DK_ASSIGN(auto bytes, batch_.get(key));
  if (!bytes) return fail(ErrorCode::Corrupt, "store: job " + state->name() + " has no definition");
  auto parsed = definitions_ != nullptr ? definitions_->parse(uid, std::move(*bytes))
                                        : DefinitionCache().parse(uid, std::move(*bytes));
  if (parsed == nullptr) return fail(ErrorCode::Corrupt, "store: unreadable row " + key);
  return RunnableJob{std::move(parsed), std::move(*state)};
}

void Txn::put_state(const store::JobDefinition& definition, store::JobState* state,
                    bool definition_changed) {
  state->set_version(index_);
  put(store::keys::state(state->uid()), *state);
  changes_.emplace_back(JobChanged{summarize(definition, *state), definition_changed,
                                   definition_changed ? terms_of(definition) : nullptr});
}

}  // namespace dkron::state
