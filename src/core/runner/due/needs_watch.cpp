#include "core/runner/due/needs_watch.h"

#include <algorithm>
#include <utility>

#include "core/state/commands.h"
#include "core/state/needs/judge.h"
#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"
#include "lib/base/log.h"

namespace dkron::runner {

struct NeedsWatch::Check {
  static constexpr std::size_t kCommandsLimit = 32;

  bool is_waiting = false;
  std::vector<std::string> needed{};
  std::vector<raft::Command> commands{};
  Duration pause = kPollInterval;  // Until the next check, unless something changes.
  int judged_times = 0;
  bool is_complete = true;  // It has left out no time.
  UnmetTimes unmet{};
};

NeedsWatch::NeedsWatch(const Services& services, std::function<bool()> awaits_reports)
    : services_(services), awaits_reports_(std::move(awaits_reports)) {
  term_.begin();
}

void NeedsWatch::on_change(const state::NeedsAwaited& change) {
  if (!jobs_.contains(change.uid)) jobs_.emplace(change.uid, Job{services_.loop.make_timer()});
  wake(change.uid);
}

void NeedsWatch::on_change(const state::JobChanged& change) {
  const state::JobSummary& summary = change.summary;
  if (const auto job = jobs_.find(summary.uid); job != jobs_.end()) {
    // The newest outcome goes back only with the clock.
    const bool concerns_all = std::exchange(job->second.is_held, summary.is_held) ||
                              summary.is_held || change.definition_changed ||
                              summary.last_instant < job->second.unmet.last;
    concerns_all ? wake_for_all_times(summary.uid) : wake(summary.uid);
  }
  const auto waiting = waiting_for_.find(summary.name);
  if (waiting == waiting_for_.end()) return;
  for (const std::uint64_t uid : waiting->second) wake_for_all_times(uid);
}

void NeedsWatch::on_change(const state::SchedulerChanged& change) {
  if (std::exchange(is_paused_, change.state.has_pause())) awake_since_ = services_.clock.steady();
  for (const auto& job : jobs_) wake_for_all_times(job.first);
}

Result<NeedsWatch::Check> NeedsWatch::read(const store::Reader& reader, std::uint64_t uid,
                                           const TimeZone& zone, Instant now, Duration awake,
                                           UnmetTimes known) {
  DK_ASSIGN(const auto job, state::find_job_rows(reader, uid));
  if (!job) return Check{};
  DK_ASSIGN(auto times, state::list_waiting_times(reader, uid, known.last));
  if (known.count > 0 && known.count + times.size() != job->state.waiting_times())
    return read(reader, uid, zone, now, awake, {});
  Check check{.is_waiting = known.count + times.size() > 0,
              .is_complete = known.count == 0,
              .unmet = known};
  if (!check.is_waiting) return check;
  for (const store::Need& need : job->definition.needs()) check.needed.push_back(need.job());
  state::WaitJudge judge(reader, job->definition, zone, std::move(times));
  bool are_all_unmet = true;
  for (const store::WaitingTime& waiting : judge.times()) {
    ++check.judged_times;
    store::SettleNeedsCommand command;
    DK_ASSIGN(*command.mutable_needs(), judge.judge(model::get_time(waiting.time())));
    const auto needs = state::weigh_needs(command.needs(), model::get_time(waiting.since()), now);
    DK_ASSIGN(const auto verdict,
              state::may_end_wait(reader, *job, model::get_time(waiting.time()), needs.state, now));
    // Times start in order, and what has met this one's needs may have met those of older ones.
    if (known.count > 0 && verdict.starts()) return read(reader, uid, zone, now, awake, {});
    if (needs.state == state::NeedsState::Unmet) {
      check.pause = std::min(check.pause, needs.deadline - now);
    } else if (verdict.reason != store::LedgerRow::PAUSED) {
      check.pause = std::min(check.pause, kRetryInterval);
    }
    const bool is_unchanged =
        verdict.action == state::Verdict::Action::Wait &&
        std::ranges::count_if(command.needs(), state::is_met) == waiting.met_size();
    are_all_unmet &= is_unchanged && needs.state == state::NeedsState::Unmet;
    if (are_all_unmet) check.unmet = {model::get_time(waiting.time()), check.unmet.count + 1};
    if (verdict.reason == store::LedgerRow::NEEDS_UNMET && state::may_still_succeed(needs.unmet) &&
        awake < kResultGrace && needs.deadline <= now - awake)
      continue;
    if (is_unchanged) continue;
    command.set_uid(uid);
    command.set_job_revision(job->definition.revision());
    *command.mutable_time() = waiting.time();
    model::set_time(command.mutable_now(), now);
    check.commands.push_back(state::make_command(state::Kind::SettleNeeds, command));
    // The commands change the job, so another check follows.
    if (verdict.starts() || check.commands.size() == Check::kCommandsLimit) break;
  }
  return check;
}

void NeedsWatch::wake_for_all_times(std::uint64_t uid) {
  jobs_.at(uid).is_outdated = true;
  wake(uid);
}

void NeedsWatch::wake(std::uint64_t uid) {
  Job& job = jobs_.at(uid);
  job.has_changed = true;
  if (job.is_checking) return;
  if (const Duration rest = job.not_before - services_.clock.steady(); rest > Duration(0))
    return job.timer->start(rest, [this, uid] { wake(uid); });
  job.timer->cancel();
  job.is_checking = true;
  ready_.push_back(uid);
  start_checks();
}

void NeedsWatch::start_checks() {
  for (; !ready_.empty() && in_flight_ < kChecksInFlight; ready_.pop_front()) {
    const std::uint64_t uid = ready_.front();
    Job& job = jobs_.at(uid);
    if (std::exchange(job.is_outdated, false) || services_.clock.steady() >= job.recheck_at)
      job.unmet = {};
    const auto work = [uid, &store = services_.store, zone = services_.server_zone,
                       now = services_.clock.wall(),
                       awake = services_.clock.steady() - awake_since_, known = job.unmet] {
      return read(store.reader(), uid, zone, now, awake, known);
    };
    const auto then = [this, uid](Result<Check> check) { on_read(uid, std::move(check)); };
    job.has_changed = false;
    job.is_checking = !awaits_reports_() && term_.read(work, then);
    if (job.is_checking) {
      ++in_flight_;
    } else {
      job.timer->start(kRetryInterval, [this, uid] { wake(uid); });
    }
  }
}

void NeedsWatch::on_read(std::uint64_t uid, Result<Check> check) {
  if (!check) {
    log::error("scheduler: Cannot check the needs of a job", {{"error", check.error()}});
    return end_check(uid, kPollInterval);
  }
  set_needed(uid, std::move(check->needed));
  Job& job = jobs_.at(uid);
  const Duration now = services_.clock.steady();
  job.not_before = now + kPausePerTime * (check->judged_times - kUnpacedTimes);
  job.unmet = check->unmet;
  job.recheck_at =
      std::min(now + check->pause, check->is_complete ? Duration::max() : job.recheck_at);
  if (check->commands.empty()) return end_check(uid, job.recheck_at - now, check->is_waiting);
  term_.propose(std::move(check->commands),
                [this, uid](const auto&) { end_check(uid, kRetryInterval); });
}

void NeedsWatch::end_check(std::uint64_t uid, Duration pause, bool is_waiting) {
  Job& job = jobs_.at(uid);
  DK_ASSERT(job.is_checking && in_flight_ > 0);
  job.is_checking = false;
  --in_flight_;
  if (job.has_changed) {
    wake(uid);
  } else if (is_waiting) {
    job.timer->start(pause, [this, uid] { wake(uid); });
  } else {
    DK_ASSERT(job.needed.empty());
    jobs_.erase(uid);
  }
  start_checks();
}

void NeedsWatch::set_needed(std::uint64_t uid, std::vector<std::string> needed) {
  Job& job = jobs_.at(uid);
  if (job.needed == needed) return;
  for (const std::string& name : std::exchange(job.needed, std::move(needed))) {
    waiting_for_[name].erase(uid);
    if (waiting_for_[name].empty()) waiting_for_.erase(name);
  }
  for (const std::string& name : job.needed) waiting_for_[name].insert(uid);
  // One of them may have changed during the read.
  if (!job.needed.empty()) job.has_changed = job.is_outdated = true;
}

}  // namespace dkron::runner
