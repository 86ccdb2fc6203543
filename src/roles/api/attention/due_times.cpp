#include "roles/api/attention/due_times.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "roles/api/history/waiting_steps.h"
#include "roles/api/jobs/job_query.h"
#include "roles/api/jobs/job_troubles.h"
#include "roles/api/runs/ledger_entries.h"

namespace dkron::api {
namespace {

// `queue` is the state of the job, or the turn of a time that has left the queue and not started.
template <class Queue>
Result<void> add_queued_time(const store::Reader& reader, const Queue& queue,
                             const std::string& job, Instant now,
                             std::vector<store::RunSummary>* times) {
  if (!queue.has_queued_instant()) return {};
  DK_ASSIGN(const auto row,
            state::find_outcome(reader, queue.uid(), model::get_time(queue.queued_instant())));
  if (row && row->reason() == store::LedgerRow::QUEUED)
    times->push_back(state::summarize_waiting_times(queue.uid(), job, *row, now));
  return {};
}

}  // namespace

Result<std::optional<store::RunSummary>> find_due_times(const store::Reader& reader,
                                                        std::uint64_t uid, Instant now) {
  DK_ASSIGN(const auto job, state::find_job(reader, uid));
  if (!job) return std::nullopt;
  DK_ASSIGN(const auto due, find_due_range(reader, *job, now));
  if (!due) return std::nullopt;
  return state::summarize_waiting_times(uid, job->name, *due, now);
}

Result<std::vector<store::RunSummary>> list_due_times(const store::Reader& reader,
                                                      const state::JobIndex& index,
                                                      const state::RunQuery& query) {
  std::vector<store::RunSummary> times;
  if (!query.outcomes.empty() && !query.outcomes.contains(store::RunSummary::WAITING)) return times;
  // Otherwise the times of a burst would be listed just before their launch.
  DK_ASSIGN(const auto pause, state::read_scheduler_pause(reader));
  DK_ASSIGN(const Instant due_before,
            pause ? query.now : read_late_before(reader, index, query.now));
  std::vector<state::RunPosition> due;
  std::vector<std::uint64_t> queued;
  store::RunSummary probe;
  probe.set_count(1);
  const auto collect = [&](const state::JobSummary& job) {
    const bool is_due = !job.disabled && !job.next.is_zero() && job.next < due_before;
    if (!is_due && !job.is_queued) return;
    probe.set_uid(job.uid);
    probe.set_job(job.name);
    if (query.filter && !query.filter(probe)) return;
    const state::RunPosition position{state::index_time(job.next), job.uid};
    if (is_due && position < query.before) due.push_back(position);
    if (job.is_queued) queued.push_back(job.uid);
  };
  if (const auto few = query.jobs ? query.jobs() : std::nullopt) {
    for (const state::JobRef& ref : *few) {
      if (state::JobSummary job; index.find(ref.uid, &job)) collect(job);
    }
  } else {
    index.visit_notable(due_before, collect);
  }
  std::ranges::sort(due, std::greater<>());
  for (const state::RunPosition& position : due) {
    if (times.size() > query.limit) break;
    DK_ASSIGN(auto found, find_due_times(reader, position.uid, query.now));
    if (found) times.push_back(std::move(*found));
  }
  for (const std::uint64_t uid : queued) {
    DK_ASSIGN(const auto job,
              state::read_message<store::JobState>(reader, store::keys::state(uid)));
    if (job.is_queued()) DK_TRY(add_queued_time(reader, job, job.name(), query.now, &times));
    if (!job.has_queued_root()) continue;
    DK_ASSIGN(auto step, summarize_queued_step(reader, job, query.now));
    times.push_back(std::move(step));
  }
  DK_ASSIGN(const auto turns, state::list_messages<store::FollowUp>(reader, "f/"));
  for (const store::FollowUp& turn : turns) {
    probe.set_uid(turn.uid());
    probe.set_job(turn.job_name());
    if (!query.filter || query.filter(probe))
      DK_TRY(add_queued_time(reader, turn, turn.job_name(), query.now, &times));
  }
  DK_ASSIGN(const auto steps, list_waiting_steps(reader, index, turns, query));
  times.insert(times.end(), steps.begin(), steps.end());
  return times;
}

}  // namespace dkron::api
