#include "core/state/txn.h"

#include "domain/model/rows.h"
#include "storage/store/keys.h"

namespace dkron::state {
namespace {

bool is_due_by(const store::JobState& job, Instant limit) {
  return job.has_next() && model::get_time(job.next()) <= limit;
}

}  // namespace

void Txn::finish() {
  DK_ASSERT(!deferred_dependents_ && failing_jobs_.empty());
  open_groups_.set_deferring(false);
}

Result<void> Txn::run_deferred() {
  if (deferred_.empty()) return {};
  open_groups_.set_deferring(false);
  for (const DeferredTask& task : std::exchange(deferred_, {})) DK_TRY(task(*this));
  DK_ASSERT(deferred_.empty());
  return {};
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

Result<const store::ClusterState*> Txn::view_cluster() const {
  DK_ASSIGN(auto&& bytes, batch_.get(store::keys::kCluster));
  if (bytes != cluster_row_) {
    DK_ASSIGN(cluster_, cluster());
    cluster_row_ = std::move(bytes);
  }
  return &cluster_;
}

Result<ClusterVersion> Txn::cluster_version() const {
  DK_ASSIGN(const auto* row, view_cluster());
  return cluster_version_of(*row);
}

Result<std::optional<RunnableJob>> Txn::find_runnable_job(std::uint64_t uid) {
  Result<std::optional<RunnableJob>> job(std::in_place, std::in_place);
  if (const auto exists = read_runnable_job(uid, &**job); !exists) {
    job = fail(exists.error());
  } else if (!*exists) {
    job->reset();
  }
  return job;
}

Result<bool> Txn::read_runnable_job(std::uint64_t uid, RunnableJob* job) {
  DK_ASSIGN(const bool exists, read_into(batch_, store::keys::state(uid), &job->state));
  if (!exists) return false;
  DK_ASSIGN(job->parsed, read_definition(batch_, uid, job->state.name(), definitions_));
  if (job->parsed == nullptr)
    return fail(ErrorCode::Corrupt, "store: job " + job->state.name() + " has no definition");
  return true;
}

void Txn::put_state(const store::JobDefinition& definition, store::JobState* state) {
  state->set_version(index_);
  put(store::keys::state(state->uid()), *state);
  changes_.emplace_back(JobChanged{summarize(definition, *state)});
}

std::string Txn::put_job(const store::JobDefinition& definition, store::JobState* state) {
  state->set_version(index_);
  auto definition_row = std::make_shared<const std::string>(to_row_bytes(definition));
  const std::string state_row = to_row_bytes(*state);
  batch_.put(store::keys::definition(definition.name()), *definition_row);
  batch_.put(store::keys::state(state->uid()), state_row);
  std::string answer = join_fields({{store::JobAnswer::kDefinitionFieldNumber, *definition_row},
                                    {store::JobAnswer::kStateFieldNumber, state_row}});
  changes_.emplace_back(JobChanged{summarize(definition, *state), true, terms_of(definition),
                                   std::move(definition_row)});
  return answer;
}

void Txn::expect_run(const store::JobState& saved, Instant now) {
  if (!is_due_by(saved, now + hours(1))) return;
  batch_.expect_read(store::keys::definition(saved.name()));
  batch_.expect_read(store::keys::state(saved.uid()));
}

void Txn::release_definition(const store::JobState& finished, Instant now) {
  if (definitions_ != nullptr && !is_due_by(finished, now + minutes(1)))
    definitions_->release(finished.uid());
}

}  // namespace dkron::state
