#include "core/runner/expiry/job_expiry.h"

#include <algorithm>
#include <utility>

#include "core/runner/expiry/deletion_time.h"
#include "core/state/author.h"
#include "core/state/commands.h"
#include "core/state/views.h"
#include "lib/base/log.h"
#include "lib/base/run_on_worker.h"
#include "lib/base/try.h"

namespace dkron::runner {

JobExpiry::JobExpiry(Services services)
    : services_(std::move(services)), timer_(services_.loop.make_timer()) {}

void JobExpiry::start() {
  leading_since_ = services_.clock.wall();
  watch_all();
}

void JobExpiry::watch_all() {
  stop();
  is_running_ = true;
  services_.index.visit([this](const state::JobSummary& job) { watch(job); });
}

void JobExpiry::stop() {
  is_running_ = is_active_ = false;
  ++tenure_;
  checks_ = {};
  timer_->cancel();
}

void JobExpiry::watch(const state::JobSummary& job) {
  if (!job.has_delete_after || !is_running_ || job.is_running) return;
  if (!job.next.is_zero() && !job.has_expiry) return;
  checks_.push({0, job.uid, job.version});
  if (!is_active_) continue_after(kCheckInterval);
}

void JobExpiry::continue_after(Duration pause) {
  is_active_ = !checks_.empty();
  next_check_at_ = services_.clock.wall() + pause;
  if (is_active_) timer_->start(pause, [this] { check_due(); });
}

void JobExpiry::retry_later(const Checks& checks) {
  for (const Check& check : checks) checks_.push(check);
  continue_after(kCheckInterval);
}

void JobExpiry::check_due() {
  const Instant now = services_.clock.wall();
  if (now - next_check_at_ > kLateCheck) leading_since_ = now;
  leading_since_ = std::min(leading_since_, now);  // The clock may have stepped back.
  // Starting again drops the void checks.
  if (checks_.size() > 2 * services_.index.size() + 10'000) return watch_all();
  // Deleting a child rewrites the rows of up to 64 parents.
  constexpr std::size_t kChildWeight = kJobsAtOnce / 4;
  Checks due;
  std::size_t taken = 0;
  state::JobSummary job;
  for (; taken < kJobsAtOnce && !checks_.empty(); ++taken, checks_.pop()) {
    const Check& check = checks_.top();
    if (check.due_ns > now.unix_nanos()) break;
    if (!services_.index.find(check.uid, &job) || job.version != check.version) continue;
    due.push_back(check);
    if (job.has_parent) taken += kChildWeight;
  }
  if (due.empty()) return continue_after(taken == kJobsAtOnce ? milliseconds(1) : kCheckInterval);

  const auto read = [&store = services_.store, zone = services_.server_zone, due,
                     since = leading_since_, now]() -> Result<Checks> {
    const auto reader = store.snapshot();
    DK_ASSIGN(const auto pause, state::read_scheduler_pause(*reader));
    if (pause) return fail(ErrorCode::Unavailable, "the scheduler is paused");
    Checks checked;
    for (const Check& check : due) {
      const auto time = find_deletion_time(*reader, check.uid, zone, since, now);
      if (!time) log::error("job: Could not check delete_after", {{"error", time.error()}});
      // An expires_at can be too late for nanoseconds.
      const Instant next = std::min(time.value_or(now + minutes(1)), now + hours(24 * 366));
      if (!next.is_zero())
        checked.push_back({std::max(next, now).unix_nanos(), check.uid, check.version});
    }
    return checked;
  };
  const auto then = [this, tenure = tenure_, due, now](const Result<Checks>& checked) {
    if (tenure == tenure_) checked ? delete_due(*checked, now) : retry_later(due);
  };
  if (!run_on_worker(services_.workers, services_.loop, read, then)) retry_later(due);
}

void JobExpiry::delete_due(const Checks& checked, Instant now) {
  std::vector<raft::Command> commands;
  std::vector<std::string> names;
  state::JobSummary job;
  for (Check check : checked) {
    if (check.due_ns <= now.unix_nanos() && services_.index.find(check.uid, &job)) {
      store::DeleteJobCommand command;
      command.set_name(job.name);
      command.set_expected_uid(check.uid);
      command.set_expected_version(check.version);
      commands.push_back(
          state::with_author(state::make_command(state::Kind::DeleteJob, command), "delete_after"));
      names.push_back(job.name);
      check.due_ns = (now + kCheckInterval).unix_nanos();  // In case the deletion fails.
    }
    checks_.push(check);
  }
  if (commands.empty()) return continue_after(milliseconds(1));
  services_.propose(
      std::move(commands),
      [this, tenure = tenure_, names](const Result<std::vector<raft::Outcome>>& outcomes) {
        for (std::size_t i = 0; outcomes && i < outcomes->size(); ++i) {
          if ((*outcomes)[i].code == ErrorCode::Ok)
            log::info("job: Deleted the job because of its delete_after", {{"job", names[i]}});
        }
        if (tenure == tenure_) continue_after(outcomes ? milliseconds(1) : kCheckInterval);
      },
      false);
}

}  // namespace dkron::runner
