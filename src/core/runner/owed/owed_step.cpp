#include "core/runner/owed/owed_step.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/calendars/calendars.h"
#include "core/state/needs/judge.h"
#include "core/state/owed/finish_plan.h"
#include "core/state/owed/undone.h"
#include "core/state/reports/undecided.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"
#include "lib/cron/following.h"

namespace dkron::runner {
namespace {

using state::OwedEntry;

constexpr int kListedEntriesPerCommand = 64;

// The evidence that an uncertain time was done, such as a replay's execution, expires before its
// ledger row. Unless the job's UncertainTimes go first, a later leader would adopt it again.
Result<void> plan_settlement(const store::Reader& reader, const TimeZone& zone, Instant now,
                             OwedStep* step) {
  step->checks_settlement = false;
  DK_ASSIGN(const auto mark, state::find_message<store::UncertainTimes>(
                                 reader, state::note_key(state::kUncertainTimesRows, step->uid)));
  DK_ASSIGN(const auto job, state::find_job(reader, step->uid));
  if (!mark || !job) return {};
  const Instant first = model::get_time(mark->first());
  // A ledger row may have grown from an earlier one.
  DK_ASSIGN(const auto row, state::find_outcome(reader, step->uid, first));
  DK_ASSIGN(const auto ranges,
            state::list_undecided(reader, *job, row ? model::get_time(row->first()) : first,
                                  std::max(now, job->last_instant), zone));
  if (!ranges.empty()) return {};
  // The run of a backfill may yet fail to start, and a reported time may not have its row yet.
  DK_ASSIGN(const auto backfill, state::find_backfill(reader, step->uid));
  step->checks_settlement = (backfill && state::running_of(*backfill) > 0) ||
                            (!job->next.is_zero() && first >= job->next);
  if (!step->checks_settlement) step->settled = mark;
  return {};
}

Result<void> plan_adoption(const store::Reader& reader, const state::FoundJob& rows,
                           const TimeZone& zone, Instant now, OwedStep* step) {
  store::AdoptOwedCommand command;
  command.set_uid(step->uid);
  const bool is_turned_off = rows.definition.disabled() && rows.state.disabled_reason().empty();
  if (!rows.state.has_owed() && !is_turned_off) {
    DK_ASSIGN(const auto undone, state::undone_by_attention(reader, rows.state));
    command.set_includes_attention(!undone.empty());
  }
  DK_ASSIGN(const auto mark, state::find_message<store::UncertainTimes>(
                                 reader, state::note_key(state::kUncertainTimesRows, step->uid)));
  if (mark) {
    DK_ASSIGN(const auto job, state::require_job(reader, rows.state.name()));
    DK_ASSIGN(const auto ranges,
              state::list_undecided(reader, job, model::get_time(mark->first()), now, zone));
    for (const state::UndecidedRange& range : ranges) {
      DK_ASSIGN(const auto listed,
                state::find_owed_around(reader, step->uid, range.first.unix_nanos()));
      if (listed) continue;
      store::LedgerRow& row = *command.add_undecided();
      model::set_time(row.mutable_first(), range.first);
      model::set_time(row.mutable_last(), range.last);
      row.set_count(static_cast<std::uint32_t>(range.count));
      row.set_reason(store::LedgerRow::RESTORED);
    }
  }
  if (command.includes_attention() || !command.undecided().empty())
    step->adoption = std::move(command);
  return {};
}

// Times that are equally far apart share an entry.
void append_listed_time(std::int64_t time, std::int64_t gap, store::ListOwedTimesCommand* command) {
  auto* times = command->times().empty() ? nullptr : &*command->mutable_times()->rbegin();
  if (times == nullptr || (times->count() > 1 && times->interval_ns() != gap)) {
    times = command->add_times();
    times->set_first(time);
  } else {
    times->set_interval_ns(gap);
  }
  times->set_count(times->count() + 1);
}

Result<void> plan_listing(const store::Reader& reader, const TimeZone& zone, OwedStep* step) {
  DK_ASSIGN(const auto range, state::find_owed_from(reader, step->uid, OwedEntry::UNLISTED));
  if (!range) return {};
  model::Job job = model::to_job(range->schedule(), store::JobState());
  DK_TRY(state::read_days(reader, &job));
  const auto schedule = model::parse_schedule(job, zone);
  if (!schedule) return {};  // This leader lacks the time zone, and another may have it.
  store::ListOwedTimesCommand& command = step->listing.emplace();
  command.set_uid(step->uid);
  command.mutable_range()->set_first(range->first());
  command.mutable_range()->set_last(range->last());
  // A failure limit can last until a calendar has dropped its past days, and so the range's times.
  const Instant first = Instant::from_unix_nanos(range->first());
  if (range->reason() == store::LedgerRow::DISABLED && !job.only_on.empty() &&
      schedule->kind() == cron::Schedule::Kind::Fields &&
      schedule->next_after(first - nanoseconds(1)) != first) {
    command.set_is_mismatch(true);
    return {};
  }
  const Instant last = Instant::from_unix_nanos(range->last());
  std::int64_t previous = 0;
  std::uint64_t count = 0;
  for (Instant time = first; !time.is_zero() && time <= last;
       time = cron::following(*schedule, time)) {
    if (!job.expires_at.is_zero() && time > job.expires_at) return {};
    if (count++ == state::kListedTimesLimit || command.times_size() == kListedEntriesPerCommand) {
      command.set_next(time.unix_nanos());
      return {};
    }
    append_listed_time(time.unix_nanos(), time.unix_nanos() - previous, &command);
    previous = time.unix_nanos();
  }
  if (previous != range->last() && !range->count_is_minimum()) {
    command.clear_times();
    command.set_is_mismatch(true);
  }
  return {};
}

// All times of a request share one max_wait, which a long repair of the needed job would use up.
Result<bool> is_need_coming(const store::Reader& reader, const store::NeedStatus& need) {
  if (state::may_still_succeed(need)) return true;
  DK_ASSIGN(const auto entry, state::find_owed_need(reader, need));
  return entry && entry->progress() != OwedEntry::IDLE;
}

Result<void> plan_next_finish(const store::Reader& reader, const state::FoundJob& job,
                              const TimeZone& zone, Instant now, OwedStep* step) {
  DK_ASSIGN(const auto entry, state::find_requested(reader, job.state));
  if (!entry) return {};
  DK_ASSIGN(const auto running, state::TimesInProgress::read(reader, job.state));
  DK_ASSIGN(const auto plan, state::plan_finish(reader, job, running, *entry, now));
  using Action = state::FinishPlan::Action;
  const bool is_spent = entry->progress() == OwedEntry::LAUNCHED;
  if (plan.action == Action::InProgress || (plan.action == Action::Wait && !is_spent)) return {};
  store::FinishOwedCommand command;
  command.set_uid(step->uid);
  command.set_time(state::time_to_finish(*entry));
  command.set_job_revision(job.definition.revision());
  const bool launches = plan.action == Action::Launch && !is_spent;
  if (launches && entry->kind() == OwedEntry::MANUAL) {
    step->traits = {.has_inputs = entry->has_inputs()};
  } else if (launches) {
    DK_ASSIGN(*command.mutable_needs(),
              state::judge_needs(reader, job.definition, Instant::from_unix_nanos(command.time()),
                                 &zone));
    const auto needs =
        state::weigh_needs(command.needs(), model::get_time(entry->requested_at()), now);
    if (needs.state == state::NeedsState::Unmet) return {};
    if (needs.state == state::NeedsState::Overdue) {
      DK_ASSIGN(const bool is_coming, is_need_coming(reader, needs.unmet));
      if (is_coming) return {};
    }
  }
  if (launches) {
    DK_ASSIGN(step->launched_job, state::find_job(reader, step->uid));
    if (state::spares_nodes(job.state, *entry)) step->done_nodes.assign_range(entry->done_nodes());
  }
  const std::string& name = entry->step().empty() ? job.state.name() : entry->step();
  const bool repeats = plan.action == Action::Launch ||
                       (plan.action == Action::Resume && std::ranges::contains(plan.resumed, name));
  if (repeats && !is_spent && entry->attempt().lost()) {
    step->lost_node = entry->attempt().node();
    DK_ASSIGN(step->lost_job, state::find_job(reader, name));
  }
  step->finish = std::move(command);
  return {};
}

}  // namespace

Result<void> plan_owed_step(const store::Reader& reader, const TimeZone& zone, Instant now,
                            OwedStep* step) {
  DK_ASSERT(!step->adoption && !step->listing && !step->finish);
  if (step->checks_settlement) DK_TRY(plan_settlement(reader, zone, now, step));
  DK_ASSIGN(const auto job, state::find_job_rows(reader, step->uid));
  if (!job) return {};
  if (step->checks_adoption) DK_TRY(plan_adoption(reader, *job, zone, now, step));
  if (job->state.owed().unlisted() > 0) DK_TRY(plan_listing(reader, zone, step));
  return plan_next_finish(reader, *job, zone, now, step);
}

Result<std::vector<std::uint64_t>> list_uncertain_jobs(const store::Reader& reader) {
  std::vector<std::uint64_t> uids;
  DK_TRY(state::scan_prefix<store::UncertainTimes>(
      reader, std::string(state::kUncertainTimesRows),
      [&uids](std::string_view, const store::UncertainTimes& mark) {
        uids.push_back(mark.uid());
        return true;
      }));
  return uids;
}

}  // namespace dkron::runner
