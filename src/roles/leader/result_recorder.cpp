#include "roles/leader/result_recorder.h"

#include <vector>

#include "core/needs/dkron4_result.h"
#include "core/runner/report.h"
#include "core/state/views.h"
#include "lib/base/run_on_worker.h"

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

void ResultRecorder::record_result(rpc::RunResult&& result, OnRecorded done) {
  const auto uid = result.uid != 0 ? result.uid : find_uid(result.execution.job_name);
  if (!uid) return done(fail(uid.error()));
  const cluster::Peer* node = peers_.find(result.execution.node_name);
  if (node != nullptr && node->program().is_dkron4)
    return translate_result(*uid, std::move(result.execution), done);
  process_result(*uid, std::move(result.execution), std::move(done));
}

// The job is read, because the result can arrive at another leader after its attempt was closed.
void ResultRecorder::translate_result(std::uint64_t uid, model::Execution execution,
                                      const OnRecorded& done) {
  const auto read = [&reader = services_.store.reader(), uid] {
    return state::find_job(reader, uid);
  };
  const auto on_job =
      [this, uid, done,
       result = std::make_shared<model::Execution>(std::move(execution))](const auto& job) {
        if (!job) return done(fail(job.error()));
        if (*job) needs::translate_dkron4_result(**job, result.get());
        process_result(uid, std::move(*result), done);
      };
  if (!run_on_worker(services_.workers, services_.loop, read, on_job))
    done(fail(ErrorCode::Overloaded, "all worker threads are busy"));
}

void ResultRecorder::process_result(std::uint64_t uid, model::Execution&& execution,
                                    OnRecorded done) {
  if (!services_.index.flags_of(uid).has_processors)
    return propose_result(uid, std::move(execution), std::move(done));
  process_(uid, std::move(execution),
           [this, uid, done = std::move(done)](model::Execution processed) {
             propose_result(uid, std::move(processed), done);
           });
}

void ResultRecorder::propose_result(std::uint64_t uid, model::Execution&& execution,
                                    OnRecorded done) {
  services_.propose(
      {runner::done_command(uid, std::move(execution), services_.clock.wall(), services_.random)},
      [this, done = std::move(done)](const Result<std::vector<raft::Outcome>>& outcomes) {
        if (!outcomes) return done(fail(outcomes.error()));
        const raft::Outcome& outcome = outcomes->front();
        if (outcome.code != ErrorCode::Ok) return done(fail(outcome.error()));
        if (!outcome.message.empty()) return done(fail(ErrorCode::NotFound, outcome.message));
        done(rpc::RunResultAnswer{node_name_, "saved"});
      },
      true);
}

}  // namespace dkron::leader
