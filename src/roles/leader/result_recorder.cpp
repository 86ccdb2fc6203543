#include "roles/leader/result_recorder.h"

#include <vector>

#include "core/runner/report.h"

namespace dkron::leader {

Result<std::uint64_t> ResultRecorder::find_uid(const std::string& job_name) const {
  state::JobRef job;
  if (!services_.index.find(job_name, &job)) return fail(ErrorCode::NotFound, "not found");
  return job.uid;
}

void ResultRecorder::record_start(std::uint64_t uid, const model::Execution& execution,
                                  rpc::OnDone done, bool may_linger) {
  services_.propose(
      {runner::started_command(uid, execution)},
      [done = std::move(done)](const Result<std::vector<raft::Outcome>>& outcomes) {
        done(outcomes ? Result<void>() : fail(outcomes.error()));
      },
      may_linger);
}

void ResultRecorder::record_start(const model::Execution& execution, rpc::OnDone done) {
  const auto uid = find_uid(execution.job_name);
  if (!uid) return done(fail(uid.error()));
  record_start(*uid, execution, std::move(done));
}

void ResultRecorder::record_result(rpc::RunResult result, OnRecorded done) {
  const auto uid = result.uid != 0 ? result.uid : find_uid(result.execution.job_name);
  if (!uid) return done(fail(uid.error()));
  state::JobSummary job;
  if (!services_.index.find(*uid, &job) || !job.has_processors)
    return propose_result(*uid, std::move(result.execution), std::move(done));
  process_(*uid, std::move(result.execution),
           [this, uid = *uid, done = std::move(done)](model::Execution execution) {
             propose_result(uid, std::move(execution), done);
           });
}

void ResultRecorder::propose_result(std::uint64_t uid, model::Execution execution,
                                    OnRecorded done) {
  services_.propose(
      {runner::done_command(uid, std::move(execution), services_.clock.wall(), services_.random)},
      [this, done = std::move(done)](const Result<std::vector<raft::Outcome>>& outcomes) {
        if (!outcomes) return done(fail(outcomes.error()));
        const raft::Outcome& outcome = outcomes->front();
        if (outcome.code != ErrorCode::Ok) return done(fail(outcome.code, outcome.message));
        if (!outcome.message.empty()) return done(fail(ErrorCode::NotFound, outcome.message));
        done(rpc::RunResultAnswer{node_name_, "saved"});
      },
      true);
}

}  // namespace dkron::leader
