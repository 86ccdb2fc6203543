#include "core/state/needs/judge.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/definitions/max_wait.h"
#include "core/state/needs/latest_time.h"
#include "core/state/needs/results.h"
#include "core/state/pipelines/pipeline.h"
#include "core/state/reasons.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"

namespace dkron::state {
namespace {

using store::NeedStatus;

// Finds the result of the needed job for one scheduled time of its root, which may be itself.
class TimeJudge {
 public:
  TimeJudge(const store::Reader& reader, const store::JobState& needed, const store::JobState& root,
            const LatestTime& latest)
      : reader_(reader), needed_(needed), root_(root), latest_(latest) {}

  Result<NeedStatus> judge() {
    model::set_time(status_.mutable_time(), latest_.time);
    if (is_below_root()) status_.set_root(root_.name());
    const bool is_unknown =
        latest_.reason == store::LedgerRow::NONE || may_have_run(latest_.reason);
    status_.set_state(is_unknown ? NeedStatus::UNKNOWN : NeedStatus::NOT_RUN);
    status_.set_reason(latest_.reason);
    if (latest_.is_pending) {
      status_.set_state(NeedStatus::PENDING);
      return status_;
    }
    // First, so that a run which ends between two reads is seen by one of them.
    DK_TRY(add_unfinished());
    if (order_ == kStillToCome) return status_;
    DK_TRY(is_below_root() ? add_step() : add_backfilled_and_reported());
    DK_TRY(add_results());
    return status_;
  }

 private:
  static constexpr std::int64_t kStillToCome = INT64_MAX;

  bool is_below_root() const { return needed_.uid() != root_.uid(); }

  // `order` is the launch of a run, as in its group. The latest one decides.
  void consider(std::int64_t order, NeedStatus::State state) {
    if (order == 0 || order < order_) return;
    order_ = order;
    status_.set_state(state);
    if (state != NeedStatus::NOT_RUN) status_.clear_reason();
  }

  Result<void> add_step() {
    DK_ASSIGN(auto run, find_pipeline_at(reader_, root_.uid(), latest_.time));
    if (!run) return {};
    DK_ASSIGN(const auto pipeline, Pipeline::read(reader_, std::move(*run)));
    const auto id = pipeline.graph().find(needed_.name());
    if (!id || pipeline.phase(*id) == StepPhase::LeftOut) return {};
    if (is_running(pipeline.run()) && !pipeline.has(*id, StepFlag::Done)) {
      consider(kStillToCome, NeedStatus::PENDING);
      return {};
    }
    DK_ASSIGN(const auto step, pipeline.step(*id));
    const std::int64_t launch = pipeline.run().root().group();
    // The step's outcome speaks for all of its runs.
    const std::int64_t end =
        step.has_finished_at() ? model::get_time(step.finished_at()).unix_nanos() : 0;
    consider(std::max({launch, step.group(), end}), need_state_of(step));
    const bool is_blocked = step.outcome() == store::RunSummary::BLOCKED;
    status_.set_reason(is_blocked ? store::LedgerRow::BLOCKED : step.reason());
    if (is_unsuccessful(step)) status_.set_pipeline_run(launch);
    return {};
  }

  Result<void> add_backfilled_and_reported() {
    DK_ASSIGN(const auto backfilled,
              read_message<store::BackfilledRun>(
                  reader_, store::keys::backfilled(needed_.uid(), latest_.time)));
    consider(backfilled.group(), need_state_of(backfilled.result()));
    DK_ASSIGN(const auto reported, read_message<store::ReportedTime>(
                                       reader_, reported_time_key(needed_.uid(), latest_.time)));
    consider(reported.group(), need_state_of(reported.result()));
    return {};
  }

  Result<void> add_results() {
    const std::string key = need_row_key(kNeededResultRows, needed_.uid(), latest_.time);
    DK_ASSIGN(const auto result, read_message<store::NeededResult>(reader_, key));
    consider(result.group(), result.state());
    DK_ASSIGN(const Instant manual,
              find_latest_row_time(reader_, kManualSuccessRows, needed_.uid(), latest_.end));
    if (manual >= latest_.time) consider(manual.unix_nanos(), NeedStatus::SUCCEEDED);
    return {};
  }

  Result<void> add_unfinished() {
    DK_ASSIGN(const auto backfill, find_backfill(reader_, root_.uid()));
    if (backfill && has_pending(*backfill) &&
        (!is_below_root() || backfill->request().include_dependents())) {
      DK_ASSIGN(const bool is_planned, is_pending_in_backfill(reader_, root_.uid(), latest_.time));
      if (is_planned) consider(kStillToCome, NeedStatus::PENDING);
    }
    if (needed_.open_groups() == 0) return {};
    return scan_prefix<store::OpenGroup>(reader_, store::keys::groups_of(needed_.uid()),
                                         [this](std::string_view, const auto& run) {
                                           if (time_served_by(run) == latest_.time)
                                             consider(kStillToCome, need_state_of(outcome_of(run)));
                                           return true;
                                         });
  }

  const store::Reader& reader_;
  const store::JobState& needed_;
  const store::JobState& root_;
  const LatestTime& latest_;
  NeedStatus status_;
  std::int64_t order_ = 0;
};

// A step can have several roots. If they share the latest time, it must succeed below each.
Result<NeedStatus> judge_need(const store::Reader& reader, const store::Need& need, Instant time,
                              const TimeZone* zone) {
  NeedStatus status;
  DK_ASSIGN(const auto needed, find_job_rows(reader, need.job()));
  if (!needed) return status;
  const Instant from =
      time - std::clamp(Duration(need.within_ns()), Duration(0), model::kNeedWindowLimit);
  DK_ASSIGN(const auto names, with_ancestors(reader, {need.job()}));
  for (const std::string& name : names) {
    DK_ASSIGN(const auto root, find_job_rows(reader, name));
    if (!root || !model::parents_of(root->definition).empty() ||
        root->definition.schedule() == "@manually")
      continue;
    DK_ASSIGN(const auto latest, find_latest_time(reader, *root, from, time, zone));
    if (!latest) {
      status.Clear();
      status.set_state(NeedStatus::UNKNOWN);
      break;
    }
    const Instant other = model::get_time(status.time());
    if (latest->time < other || (latest->time == other && !is_met(status))) continue;
    DK_ASSIGN(status, TimeJudge(reader, needed->state, root->state, *latest).judge());
  }
  return status;
}

NeedStatus with_need(const store::JobDefinition& job, const store::Need& need, NeedStatus status) {
  *status.mutable_need() = need;
  status.mutable_need()->set_max_wait_ns(max_wait_of(job, need).count());
  return status;
}

Instant time_of(const store::WaitingTime& waiting) {
  return model::get_time(waiting.time());
}

}  // namespace

Result<NeedStatuses> judge_needs(const store::Reader& reader, const store::JobDefinition& job,
                                 Instant time, const TimeZone* zone) {
  NeedStatuses statuses;
  for (const store::Need& need : job.needs()) {
    DK_ASSIGN(auto status, judge_need(reader, need, time, zone));
    statuses.Add(with_need(job, need, std::move(status)));
  }
  return statuses;
}

Result<WaitJudge> WaitJudge::read(const store::Reader& reader, const store::JobDefinition& job,
                                  const TimeZone& zone) {
  DK_ASSIGN(auto times, list_waiting_times(reader, job.uid()));
  return WaitJudge(reader, job, zone, std::move(times));
}

WaitJudge::WaitJudge(const store::Reader& reader, const store::JobDefinition& job,
                     const TimeZone& zone, std::vector<store::WaitingTime> times)
    : reader_(reader),
      job_(job),
      zone_(zone),
      times_(std::move(times)),
      judged_(static_cast<std::size_t>(job.needs_size())) {
  DK_ASSERT(std::ranges::is_sorted(times_, {}, time_of));
}

const store::WaitingTime* WaitJudge::find(Instant time) const {
  const auto found = std::ranges::lower_bound(times_, time, {}, time_of);
  return found != times_.end() && time_of(*found) == time ? &*found : nullptr;
}

Result<WaitJudge::Judged*> WaitJudge::judge_at(int need, std::size_t index) {
  auto& known = judged_[static_cast<std::size_t>(need)];
  if (!known.contains(index)) {
    DK_ASSIGN(auto status, judge_need(reader_, job_.needs(need), time_of(times_[index]), &zone_));
    known[index] = {std::move(status), index};
  }
  return &known[index];
}

// The latest scheduled time of the needed job only grows with the time that asks. So if two times
// have the same status, all between them have it. Two empty windows must also touch.
Result<const NeedStatus*> WaitJudge::search(int need, std::size_t index) {
  const Duration window(job_.needs(need).within_ns());
  for (std::size_t first = 0, last = times_.size() - 1;;) {
    DK_ASSIGN(Judged* const start, judge_at(need, first));
    if (index <= start->same_until) return &start->status;
    DK_ASSIGN(const Judged* end, judge_at(need, last));
    if (index == last) return &end->status;
    if ((end->status.has_time() || time_of(times_[last]) - time_of(times_[first]) <= window) &&
        start->status.SerializeAsString() == end->status.SerializeAsString()) {
      start->same_until = last;
      continue;
    }
    const std::size_t middle = first + (last - first) / 2;
    (index < middle ? last : first) = middle;
  }
}

Result<NeedStatus> WaitJudge::judge(Instant time, int position) {
  DK_ASSERT(position >= 0 && position < job_.needs_size());
  const store::Need& need = job_.needs(position);
  const store::WaitingTime* waiting = find(time);
  if (waiting == nullptr) {
    DK_ASSIGN(auto status, judge_need(reader_, need, time, &zone_));
    return with_need(job_, need, std::move(status));
  }
  const auto index = static_cast<std::size_t>(std::distance(std::as_const(times_).data(), waiting));
  DK_ASSIGN(const NeedStatus* found, search(position, index));
  NeedStatus status = *found;
  const auto is_same = [&need](const store::Need& met) {
    return met.job() == need.job() && met.within_ns() == need.within_ns();
  };
  const bool is_forgotten =
      status.state() == NeedStatus::UNKNOWN || status.state() == NeedStatus::NO_TIME;
  if (is_forgotten && std::ranges::any_of(waiting->met(), is_same))
    status.set_state(NeedStatus::SUCCEEDED);
  return with_need(job_, need, std::move(status));
}

Result<NeedStatuses> WaitJudge::judge(Instant time) {
  NeedStatuses statuses;
  for (int position = 0; position < job_.needs_size(); ++position) {
    DK_ASSIGN(*statuses.Add(), judge(time, position));
  }
  return statuses;
}

Result<NeedsVerdict> preview_needs(const store::Reader& reader, const store::JobDefinition& job,
                                   Instant time, const TimeZone& zone, Instant now) {
  if (job.needs().empty()) return NeedsVerdict();
  DK_ASSIGN(auto waiting, read_message<store::WaitingTime>(
                              reader, need_row_key(kWaitingTimeRows, job.uid(), time)));
  model::set_time(waiting.mutable_time(), time);
  DK_ASSIGN(const auto needs, WaitJudge(reader, job, zone, {waiting}).judge(time));
  return weigh_needs(
      needs, waiting.has_since() ? model::get_time(waiting.since()) : std::max(time, now), now);
}

}  // namespace dkron::state
