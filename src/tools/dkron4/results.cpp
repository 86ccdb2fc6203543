#include "tools/dkron4/results.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace dkron::dkron4 {
namespace {

constexpr std::size_t kKeptExecutions = 100;

// Every attempt of the group counts, so a success on a retry is a partial failure.
const char* group_status(const std::vector<model::Execution>& executions, std::int64_t group) {
  const auto has = [&](bool success) {
    return std::ranges::any_of(executions, [&](const model::Execution& run) {
      return run.group == group && run.success == success;
    });
  };
  if (!has(false)) return "success";
  return has(true) ? "partially_failed" : "failed";
}

}  // namespace

void keep_results(const model::Job& stored, model::Job* job) {
  job->success_count = std::max(job->success_count, stored.success_count);
  job->error_count = std::max(job->error_count, stored.error_count);
  job->last_success = std::max(job->last_success, stored.last_success);
  job->last_error = std::max(job->last_error, stored.last_error);
  if (!stored.status.empty()) job->status = stored.status;
  job->next = job->schedule == stored.schedule ? std::max(job->next, stored.next) : Instant();
}

void clear_results(model::Job* job) {
  job->success_count = job->error_count = 0;
  job->last_success = job->last_error = Instant();
}

void record_result(model::Execution execution, model::Job* job,
                   std::vector<model::Execution>* executions) {
  const auto known = std::ranges::find_if(*executions, [&](const model::Execution& run) {
    return run.started_at == execution.started_at && run.node_name == execution.node_name &&
           run.group == execution.group;
  });
  if (known != executions->end()) {
    if (known->finished_at >= execution.finished_at) return;
    executions->erase(known);
  }
  std::int32_t& count = execution.success ? job->success_count : job->error_count;
  if (count < std::numeric_limits<std::int32_t>::max()) ++count;
  (execution.success ? job->last_success : job->last_error) = execution.finished_at;
  executions->push_back(std::move(execution));
  job->status = group_status(*executions, executions->back().group);
  if (executions->size() > kKeptExecutions)
    executions->erase(std::ranges::min_element(*executions, {}, &model::Execution::started_at));
}

}  // namespace dkron::dkron4
