#include "core/runner/success_watch.h"

#include <algorithm>
#include <vector>

#include "core/state/commands.h"
#include "domain/model/rows.h"

namespace dkron::runner {
namespace {

std::int64_t first_deadline_of(const state::JobSummary& job) {
  const auto [first, second] = std::minmax(job.success_deadline_ns, job.hold_end_ns);
  return first != 0 ? first : second;
}

raft::Command make_hold_expiry(const state::JobSummary& job) {
  store::HoldJobCommand command;
  command.set_name(job.name);
  command.set_is_expiry(true);
  model::set_time(command.mutable_now(), Instant::from_unix_nanos(job.hold_end_ns));
  return state::make_command(state::Kind::HoldJob, command);
}

}  // namespace

SuccessWatch::SuccessWatch(const Services& services, WatchPace pace)
    : services_(services), pace_(pace) {
  term_.begin();
  services_.index.visit(
      [this](const state::JobSummary& job) { set_deadline(job.uid, first_deadline_of(job)); });
}

void SuccessWatch::on_change(const state::JobChanged& change) {
  set_deadline(change.summary.uid, first_deadline_of(change.summary));
}

void SuccessWatch::set_deadline(std::uint64_t uid, std::int64_t deadline_ns) {
  if (const auto known = deadlines_.find(uid); known != deadlines_.end()) {
    by_time_.erase({known->second, uid});
    deadlines_.erase(known);
  }
  if (deadline_ns == 0) return;
  deadlines_.emplace(uid, deadline_ns);
  by_time_.emplace(deadline_ns, uid);
  if (by_time_.begin()->second == uid) schedule_check();
}

// It never postpones a check.
void SuccessWatch::schedule_check() {
  if (is_busy_ || by_time_.empty()) return;
  const Instant due = Instant::from_unix_nanos(by_time_.begin()->first);
  const Duration pause = pace_.delay_for(due - services_.clock.wall());
  const Duration time = services_.clock.steady() + pause;
  if (time >= wakes_at_) return;
  wakes_at_ = time;
  term_.after(pause, [this] { check(); });
}

// A deadline stays listed until the change that its report causes removes it.
void SuccessWatch::check() {
  is_busy_ = false;
  wakes_at_ = Duration::max();
  const std::int64_t now = services_.clock.wall().unix_nanos();
  std::vector<raft::Command> commands;
  for (const auto& [deadline_ns, uid] : by_time_) {
    if (deadline_ns > now || commands.size() == kReportsAtOnce) break;
    if (state::JobSummary job; services_.index.find(uid, &job) && job.hold_end_ns == deadline_ns) {
      commands.push_back(make_hold_expiry(job));
      continue;
    }
    store::SuccessOverdueCommand command;
    command.set_uid(uid);
    model::set_time(command.mutable_deadline(), Instant::from_unix_nanos(deadline_ns));
    commands.push_back(state::make_command(state::Kind::SuccessOverdue, command));
  }
  if (commands.empty()) return schedule_check();
  is_busy_ = true;
  term_.propose(std::move(commands), [this](const Result<std::vector<raft::Outcome>>& outcomes) {
    const auto is_ok = [](const raft::Outcome& outcome) { return outcome.code == ErrorCode::Ok; };
    if (!outcomes || !std::ranges::all_of(*outcomes, is_ok))
      return term_.after(kRetryPause, [this] { check(); });
    is_busy_ = false;
    schedule_check();
  });
}

}  // namespace dkron::runner
