#include "roles/api/attention/run_causes.h"

#include <algorithm>
#include <utility>

#include "core/state/reasons.h"
#include "core/state/runs/run_outcome.h"
#include "core/state/views.h"
#include "domain/model/execution_cause.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"
#include "lib/base/try.h"

namespace dkron::api {
namespace {

std::string awaited_by_time(store::LedgerRow::Reason reason, const std::string& blocker) {
  if (reason == store::LedgerRow::NONE) return "a leader to launch it";
  if (reason == store::LedgerRow::AWAITING_NEEDS)
    return blocker.empty() ? "its turn" : "job " + blocker + ", which it needs";
  if (reason == store::LedgerRow::QUEUED && !blocker.empty())
    return "a run of " + blocker + " to finish";
  return state::awaited_text(reason, "");
}

}  // namespace

Result<std::optional<store::Execution>> RunCauses::find_deciding_attempt(std::uint64_t uid,
                                                                         std::int64_t group) const {
  DK_ASSIGN(auto attempts, state::read_attempts(reader_, uid, group));
  // The retry of a failed attempt may have been canceled before it started.
  const bool has_succeeded = state::status_of(state::finished_run_of(attempts)) == "success";
  std::erase_if(attempts, [has_succeeded](const store::Execution& one) {
    return one.success() != has_succeeded ||
           (has_succeeded && !model::is_http_error(one.http_status()));
  });
  const auto last = std::ranges::max_element(attempts, {}, [](const store::Execution& one) {
    return std::pair(!one.has_retry(), model::get_time(one.finished_at()));
  });
  if (last == attempts.end()) return std::nullopt;
  return std::move(*last);
}

Result<std::string> RunCauses::of_attempt(std::uint64_t uid, const store::Execution& attempt) {
  model::Execution execution = model::to_execution(attempt, {});
  // Without a node, the output is the leader's.
  const bool may_quote =
      attempt.node().empty() || auth::may(caller_, auth::Capability::Logs, attempt.job_name());
  if (may_quote && !attempt.success() && output_bytes_ < kOutputLimitBytes)
    DK_TRY(state::read_output(reader_, uid, &execution));
  output_bytes_ += execution.output.size();
  return model::describe_cause(execution);
}

Result<std::string> RunCauses::of_finished_run(std::uint64_t uid, std::int64_t group) {
  DK_ASSIGN(const auto attempt, find_deciding_attempt(uid, group));
  return attempt ? of_attempt(uid, *attempt) : std::string();
}

Result<std::string> RunCauses::of_wait(const store::RunSummary& run) {
  DK_ASSERT(run.outcome() == store::RunSummary::WAITING);
  if (run.count() != 0) {
    const bool is_hidden =
        !run.blocked_by().empty() && !auth::may(caller_, auth::Capability::Read, run.blocked_by());
    return "waiting for " +
           awaited_by_time(run.reason(), is_hidden ? "(hidden)" : run.blocked_by());
  }
  if (!limits_) {
    DK_ASSIGN(limits_, WaitCauses::read(reader_));
  }
  const auto [runs, is_new] = waiting_.try_emplace(run.uid());
  if (is_new) {
    DK_ASSIGN(runs->second, find_waiting_runs(reader_, run.uid()));
  }
  const auto found = runs->second.find(run.time());
  if (found == runs->second.end() || !limits_) return std::string();
  const WaitingRun& wait = found->second;
  return "waiting for " + state::awaited_text(limits_->reason(wait.pool, wait.obstacle), wait.pool);
}

}  // namespace dkron::api
