#include "core/runner/deadlines/deadline_list.h"

#include <algorithm>
#include <memory>
#include <tuple>

#include "core/state/deadlines/deadline_rows.h"
#include "core/state/typed_rows.h"

namespace dkron::runner {
namespace {

// After a long outage, the first times of a job are enough to show that it is in danger.
constexpr std::size_t kListedTimes = 16;

using Urgency = std::tuple<DeadlineView::Status, Instant>;

// As the leader last saw it. It spares the forecasts of the jobs beyond the limit.
Urgency stored_urgency(const store::JobDeadlines& row) {
  using Status = DeadlineView::Status;
  if (state::is_last_unfinished(row))
    return {Status::Missed, Instant::from_unix_nanos(row.last().finish_by())};
  if (!row.open().empty()) {
    return {state::deadline_status_of(row).empty() ? Status::OnTrack : Status::AtRisk,
            Instant::from_unix_nanos(row.open(0).finish_by())};
  }
  if (!row.foreseen().empty())
    return {Status::AtRisk, Instant::from_unix_nanos(row.foreseen(0).finish_by())};
  return {row.next_finish_by() != 0 ? Status::Upcoming : Status::Met,
          Instant::from_unix_nanos(row.next_finish_by())};
}

Urgency urgency_of(const DeadlineView& view) {
  return {view.status, view.finish_by};
}

// Within one job, a deadline that can still be saved matters more than one that has passed.
std::tuple<bool, Urgency> rank_within_job(const DeadlineView& view) {
  return {view.status != DeadlineView::Status::AtRisk, urgency_of(view)};
}

}  // namespace

Result<DeadlineList> list_deadlines(const store::Reader& reader, const DeadlineQuery& query) {
  std::vector<std::pair<Urgency, std::uint64_t>> jobs;
  DK_TRY(state::scan_prefix<store::JobDeadlines>(
      reader, std::string(state::kDeadlineRows), [&](std::string_view key, const auto& row) {
        const std::uint64_t uid = store::keys::read_u64(key.substr(state::kDeadlineRows.size()));
        if (!query.includes_job || query.includes_job(uid))
          jobs.emplace_back(stored_urgency(row), uid);
        return true;
      }));
  std::ranges::sort(jobs);
  DeadlineList list{.total = jobs.size()};
  DurationHistory history;
  std::unique_ptr<Forecaster> forecaster;
  for (const auto& job : jobs) {
    if (!query.only_in_danger && list.deadlines.size() == query.limit) break;
    if (forecaster == nullptr || forecaster->is_exhausted())
      forecaster = std::make_unique<Forecaster>(reader, query.forecast, history);
    // One job that cannot be read must not cost a recovery its plan. The leader logs the error.
    auto review =
        review_deadlines(*forecaster, job.second,
                         {.includes_next = !query.only_in_danger, .times_limit = kListedTimes})
            .value_or(DeadlineReview());
    const auto first = std::ranges::min_element(review.views, {}, rank_within_job);
    if (first == review.views.end() || (query.only_in_danger && !first->is_in_danger())) {
      --list.total;
    } else {
      list.deadlines.push_back(std::move(*first));
    }
  }
  std::ranges::stable_sort(list.deadlines, {}, urgency_of);
  list.deadlines.resize(std::min(list.deadlines.size(), query.limit));
  return list;
}

}  // namespace dkron::runner
