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

SuccessWatch::SuccessWatch(Services services)
    : services_(std::move(services)), timer_(services_.loop.make_timer()) {}

void SuccessWatch::start() {
  is_running_ = true;
  services_.index.visit(
      [this](const state::JobSummary& job) { set_deadline(job.uid, first_deadline_of(job)); });
}

void SuccessWatch::stop() {
  is_running_ = false;
  deadlines_.clear();
  by_time_.clear();
  timer_->cancel();
}

void SuccessWatch::on_change(const state::JobChanged& change) {
  if (is_running_) set_deadline(change.summary.uid, first_deadline_of(change.summary));
}

void SuccessWatch::set_deadline(std::uint64_t uid, std::int64_t deadline_ns) {
  if (deadlines_.empty() && deadline_ns != 0) timer_->start(kCheckInterval, [this] { check(); });
  if (const auto known = deadlines_.find(uid); known != deadlines_.end()) {
    by_time_.erase({known->second, uid});
    deadlines_.erase(known);
  }
  if (deadline_ns == 0) return;
  deadlines_.emplace(uid, deadline_ns);
  by_time_.emplace(deadline_ns, uid);
}

// A deadline stays listed until the change that its report causes removes it.
void SuccessWatch::check() {
  if (!deadlines_.empty()) timer_->start(kCheckInterval, [this] { check(); });
  if (is_proposing_) return;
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
  if (commands.empty()) return;
  is_proposing_ = true;
  services_.propose(
      std::move(commands),
      [this](const Result<std::vector<raft::Outcome>>&) { is_proposing_ = false; }, false);
}

}  // namespace dkron::runner
