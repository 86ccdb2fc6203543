#include "roles/api/pools/explain_wait.h"

#include <algorithm>

#include "core/state/reasons.h"
#include "core/state/views.h"
#include "lib/base/text/go_text.h"
#include "roles/api/pools/wait_causes.h"

namespace dkron::api {

std::string explain_past_wait(const store::LedgerRow& row) {
  if (!row.wait().is_over() || row.count() > 1) return {};
  const auto length =
      std::chrono::ceil<std::chrono::milliseconds>(Duration(row.wait().length_ns()));
  return " It waited " + format_duration(length) + " for " +
         state::awaited_text(row.wait().reason(), row.wait().pool()) + ".";
}

Result<std::string> explain_unscheduled_wait(const store::Reader& reader, const model::Job& job) {
  DK_ASSIGN(const auto waiting, find_waiting_runs(reader, job.uid));
  for (const auto& [group, run] : waiting) {
    if (run.kind != store::OpenGroup::MANUAL && run.kind != store::OpenGroup::DEPENDENT) continue;
    DK_ASSIGN(const auto causes, WaitCauses::read(reader));
    return " The " + std::string(run_kind_name(run.kind)) + " run " + std::to_string(group) +
           " has been waiting for " +
           state::awaited_text(causes.reason(run.pool, run.obstacle), run.pool) + " since " +
           format_rfc3339(run.since.floor_seconds()) + ".";
  }
  return std::string();
}

Result<std::string> explain_unscheduled_run(const store::Reader& reader, const model::Job& job,
                                            Instant at) {
  DK_ASSIGN(auto executions, state::list_executions(reader, job, UINT32_MAX));
  std::erase_if(executions, [at](const model::Execution& execution) {
    return Instant::from_unix_nanos(execution.group).floor_seconds() > at;
  });
  if (executions.empty() || !executions.back().scheduled_at.is_zero()) return std::string();
  model::Execution& last = executions.back();
  if (last.lost) return std::string();
  Duration delay = Duration::max();
  for (const model::Execution& execution : executions) {
    if (execution.group == last.group && !execution.node_name.empty())
      delay = std::min(delay, execution.started_at - Instant::from_unix_nanos(last.group));
  }
  if (delay != Duration::max()) {
    if (job.pool.empty() || delay < seconds(1)) return std::string();
    return " Run " + std::to_string(last.group) + " waited " +
           format_duration(std::chrono::floor<std::chrono::seconds>(delay)) + " to start.";
  }
  // Without a node, the output is the leader's, so showing it needs no permission for logs.
  DK_TRY(state::read_output(reader, job.uid, &last));
  return " Run " + std::to_string(last.group) +
         " did not start: " + go::quote(go::trim_space(last.output)) + ".";
}

}  // namespace dkron::api
