#include "core/runner/deadlines/deadline_watch.h"

#include <algorithm>

#include "core/runner/deadlines/review.h"
#include "core/state/commands.h"
#include "core/state/machine.h"
#include "lib/base/assert.h"
#include "lib/base/log.h"

namespace dkron::runner {

struct DeadlineWatch::Batch {
  static constexpr std::size_t kBytesLimit = std::size_t{128} * 1024;

  struct Job {
    std::uint64_t uid = 0;
    Instant next_review;  // Zero: only after a change.
  };
  std::vector<Job> jobs;
  Duration started_at{0};
  std::vector<raft::Command> commands;
  std::vector<std::uint64_t> updated;  // The job of each command.
  std::map<std::uint64_t, Forecaster::Roots> roots;

  // On a worker thread. Jobs that it has no capacity for stay due.
  void review(Forecaster& forecaster, Instant settles_at, const DeadlinePace& pace) {
    const Instant now = forecaster.now();
    std::size_t bytes = 0;
    for (Job& job : jobs) {
      if (forecaster.is_exhausted() || bytes > kBytesLimit) break;
      const auto found = review_deadlines(forecaster, job.uid, {settles_at});
      if (!found) {
        log::error("job: Could not check finish_by", {{"uid", job.uid}, {"error", found.error()}});
        job.next_review = now + minutes(1);
        continue;
      }
      job.next_review = found->next_event;
      if (found->has_open) {
        // A deadline that is close needs its warning sooner.
        const Duration pause = std::max((found->next_event - now) / 12, pace.clock_check);
        job.next_review = std::min(job.next_review, now + std::min(pause, pace.forecast));
      }
      if (!found->command) continue;
      commands.push_back(state::make_command(state::Kind::UpdateDeadlines, *found->command));
      updated.push_back(job.uid);
      bytes += commands.back().payload.size();
    }
    roots = forecaster.known_roots();
    for (const auto& [needed, waiting] : forecaster.known_waits()) roots[needed].insert(waiting);
  }
};

DeadlineWatch::DeadlineWatch(const Services& services, DeadlinePace pace, Task on_update)
    : services_(services),
      pace_(pace),
      on_update_(std::move(on_update)),
      history_(std::make_shared<DurationHistory>()) {
  DK_ASSERT(on_update_ != nullptr);
  term_.begin();
  settles_at_ = services_.clock.steady() + pace_.settle;
  review_all();
  rest(kDelay);
}

void DeadlineWatch::on_change(const state::JobChanged& change) {
  const state::JobSummary& job = change.summary;
  // The review in progress may find that this job is above a watched one.
  if (!(job.has_finish_by || roots_.contains(job.uid) || (is_reviewing_ && job.has_children)))
    return;
  changed_.insert(job.uid);
  if (job.has_finish_by) review_at(job.uid, services_.clock.wall());
  wake_within(kDelay);
}

void DeadlineWatch::on_change(const state::JobDeleted& change) {
  if (const auto time = review_times_.extract(change.uid))
    agenda_.erase({time.mapped(), change.uid});
  roots_.erase(change.uid);
  watched_.erase(change.uid);
}

// It never postpones a review.
void DeadlineWatch::review_at(std::uint64_t uid, Instant time) {
  const auto [known, is_new] = review_times_.try_emplace(uid, time);
  if (!is_new && known->second <= time) return;
  agenda_.erase({std::exchange(known->second, time), uid});
  agenda_.emplace(time, uid);
}

void DeadlineWatch::review_all() {
  last_seen_ = services_.clock.wall();
  services_.index.visit([this](const state::JobSummary& job) {
    if (job.has_finish_by) review_at(job.uid, last_seen_);
  });
}

// A review lists its job below the root again.
void DeadlineWatch::review_changed() {
  for (const std::uint64_t uid : std::exchange(changed_, {})) {
    const auto roots = roots_.extract(uid);
    if (!roots) continue;
    for (const std::uint64_t root : roots.mapped()) {
      const auto jobs = watched_.extract(root);
      if (!jobs) continue;
      for (const std::uint64_t job : jobs.mapped()) review_at(job, last_seen_);
    }
  }
}

void DeadlineWatch::wake_within(Duration delay) {
  const Duration now = services_.clock.steady();
  const Duration time = std::max(now + delay, rests_until_);
  if (is_reviewing_ || time >= wakes_at_) return;
  wakes_at_ = time;
  term_.after(time - now, [this] { review_due(); });
}

void DeadlineWatch::rest(Duration pause) {
  is_reviewing_ = false;
  rests_until_ = services_.clock.steady() + std::max(pause, pace_.least_rest);
  if (!changed_.empty()) wake_within(kDelay);
  if (agenda_.empty()) return;
  // The delay lets a short run end first, so that one command opens and decides its deadline.
  const Duration left = agenda_.begin()->first - services_.clock.wall();
  wake_within(left <= Duration(0) ? Duration(0) : std::min(left, pace_.clock_check) + kDelay);
}

void DeadlineWatch::review_due() {
  const Instant now = services_.clock.wall();
  const Duration steady = services_.clock.steady();
  // A process that was frozen has results to catch up with, like a new leader.
  if (steady - wakes_at_ > kResultGrace) settles_at_ = std::max(settles_at_, steady + kResultGrace);
  wakes_at_ = Duration::max();
  if (std::exchange(last_seen_, now) - now > kResultGrace) review_all();
  review_changed();
  Batch due;
  due.started_at = steady;
  for (const auto& [time, uid] : agenda_) {
    if (time > now || due.jobs.size() == kJobsAtOnce) break;
    due.jobs.push_back({uid, time});
  }
  if (due.jobs.empty()) return rest(Duration(0));
  const auto read = [&store = services_.store, history = history_, due, pace = pace_,
                     options = ForecastOptions{now, services_.server_zone},
                     settles_at = now + (settles_at_ - steady)] {
    const auto reader = store.snapshot();
    Forecaster forecaster(*reader, options, *history);
    Batch batch = due;
    batch.review(forecaster, settles_at, pace);
    return batch;
  };
  const auto then = [this](Batch batch) { commit(std::move(batch)); };
  if (!term_.read(read, then)) return rest(kDelay);
  is_reviewing_ = true;
  for (const Batch::Job& job : due.jobs) {
    agenda_.erase({job.next_review, job.uid});
    review_times_.erase(job.uid);
  }
}

void DeadlineWatch::commit(Batch batch) {
  for (const Batch::Job& job : batch.jobs) {
    if (!job.next_review.is_zero()) review_at(job.uid, job.next_review);
    if (!batch.roots.contains(job.uid)) continue;
    for (const std::uint64_t root : batch.roots.at(job.uid)) watched_[root].insert(job.uid);
  }
  for (auto& [uid, roots] : batch.roots) roots_[uid].merge(roots);
  state::JobSummary summary;
  for (const Batch::Job& job : batch.jobs) {
    if (!services_.index.find(job.uid, &summary)) on_change(state::JobDeleted{job.uid, ""});
  }
  const Duration pause = std::clamp<Duration>(services_.clock.steady() - batch.started_at,
                                              milliseconds(1), seconds(5));
  if (batch.commands.empty()) return rest(pause);
  term_.propose(std::move(batch.commands), [this, updated = std::move(batch.updated), pause](
                                               const Result<std::vector<raft::Outcome>>& outcomes) {
    for (std::size_t i = 0; i < updated.size(); ++i) {
      if (!outcomes || (*outcomes)[i].code != ErrorCode::Ok)
        review_at(updated[i], services_.clock.wall() + kDelay);
    }
    on_update_();
    rest(outcomes ? pause : std::max(pause, kDelay));
  });
}

}  // namespace dkron::runner
