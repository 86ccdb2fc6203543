#include "roles/api/history/waiting_steps.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/state/definitions/node_wait.h"
#include "core/state/pipelines/trigger.h"
#include "core/state/start/policy.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"
#include "lib/base/try.h"

namespace dkron::api {
namespace {

store::RunSummary waiting_step_row(std::uint64_t uid, const std::string& job,
                                   const store::Root& root, Instant now) {
  store::RunSummary row;
  row.set_uid(uid);
  row.set_job(job);
  // A resumed root must not take the position of its first run.
  row.set_time(state::index_time(Instant::from_unix_nanos(root.group())) + 1);
  row.set_length_ns(std::max<std::int64_t>(state::index_time(now) - row.time(), 0));
  row.set_outcome(store::RunSummary::WAITING);
  row.set_kind(store::OpenGroup::DEPENDENT);
  row.set_count(1);
  *row.mutable_pipeline() = root;
  return row;
}

Result<store::RunSummary> with_step_details(const store::Reader& reader, store::RunSummary row,
                                            store::LedgerRow::Reason reason) {
  DK_ASSIGN(const auto run, state::find_pipeline(reader, row.pipeline()));
  row.set_reason(reason);
  if (run) row.set_scheduled_at(state::index_time(model::get_time(run->scheduled_at())));
  if (run && run->is_backfill()) row.set_kind(store::OpenGroup::BACKFILL);
  return row;
}

// NONE if it is about to be launched or skipped.
Result<store::LedgerRow::Reason> find_trigger_wait(const store::Reader& reader,
                                                   const store::FollowUp& follow_up,
                                                   const std::string& name, Instant now) {
  DK_ASSIGN(const auto job, state::find_job_rows(reader, name));
  if (!job) return store::LedgerRow::NONE;
  DK_ASSIGN(const auto trigger, state::read_trigger(reader, follow_up, name, now));
  DK_ASSIGN(const auto facts,
            state::read_start_facts(reader, job->definition, job->state, trigger.request));
  const state::Verdict verdict = state::may_start(facts, trigger.request);
  const std::uint64_t root = trigger.root ? trigger.root->uid() : job->definition.uid();
  DK_ASSIGN(const bool may_wait, state::may_wait_for_node(reader, job->definition, root));
  if (verdict.starts() && may_wait) return store::LedgerRow::NO_TARGET;
  if (verdict.starts() || verdict.action == state::Verdict::Action::Skip)
    return store::LedgerRow::NONE;
  return verdict.reason == store::LedgerRow::CONCURRENCY ? store::LedgerRow::QUEUED
                                                         : verdict.reason;
}

}  // namespace

Result<store::RunSummary> summarize_queued_step(const store::Reader& reader,
                                                const store::JobState& job, Instant now) {
  DK_ASSERT(job.has_queued_root());
  return with_step_details(reader, waiting_step_row(job.uid(), job.name(), job.queued_root(), now),
                           store::LedgerRow::QUEUED);
}

Result<std::vector<store::RunSummary>> list_waiting_steps(
    const store::Reader& reader, const state::JobIndex& index,
    const std::vector<store::FollowUp>& follow_ups, const state::RunQuery& query) {
  using Candidate = std::pair<store::RunSummary, const store::FollowUp*>;
  std::map<state::RunPosition, Candidate, std::greater<>> candidates;
  for (const store::FollowUp& follow_up : follow_ups) {
    for (const std::string& name : follow_up.children()) {
      const store::Root& root =
          name == follow_up.job_name() ? follow_up.queued_root() : follow_up.root();
      state::JobRef job;
      if (root.group() == 0 || !index.find(name, &job)) continue;
      store::RunSummary row = waiting_step_row(job.uid, name, root, query.now);
      const state::RunPosition position{row.time(), row.uid()};
      if (position < query.before && (!query.filter || query.filter(row)))
        candidates.try_emplace(position, std::move(row), &follow_up);
    }
  }
  std::vector<store::RunSummary> rows;
  for (const auto& [position, candidate] : candidates) {
    if (rows.size() > query.limit) break;
    DK_ASSIGN(const auto reason,
              find_trigger_wait(reader, *candidate.second, candidate.first.job(), query.now));
    if (reason == store::LedgerRow::NONE) continue;
    DK_ASSIGN(auto row, with_step_details(reader, candidate.first, reason));
    rows.push_back(std::move(row));
  }
  return rows;
}

}  // namespace dkron::api
