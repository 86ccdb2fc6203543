#include "core/runner/expiry/job_expiry.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/runner/expiry/deletion_time.h"
#include "core/state/author.h"
#include "core/state/commands.h"
#include "core/state/views.h"
#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "lib/base/try.h"

namespace dkron::runner {

struct JobExpiry::Checked {
  Checks finished;    // With their next times.
  Checks unfinished;  // Only on a virtual clock.
};

JobExpiry::JobExpiry(const Services& services, WatchPace pace)
    : services_(services), pace_(pace), leading_since_(services.clock.wall()) {
  term_.begin();
  watch_all();
}

void JobExpiry::watch_all() {
  DK_ASSERT(!is_checking_);
  checks_ = {};
  unfinished_.clear();
  services_.index.visit([this](const state::JobSummary& job) { watch(job); });
}

void JobExpiry::on_change(const state::JobChanged& change) {
  watch(change.summary);
  check_unfinished();
}

void JobExpiry::check_unfinished() {
  has_changed_ = true;
  if (unfinished_.empty()) return;
  for (const Check& check : unfinished_) checks_.push(check);
  unfinished_.clear();
  if (!is_checking_) schedule_check();
}

void JobExpiry::watch(const state::JobSummary& job) {
  const bool may_expire = job.has_delete_after && (job.next.is_zero() || job.has_expiry);
  if (job.is_running || !(may_expire || (job.may_be_spent && !job.owes))) return;
  checks_.push({0, job.uid, job.version});
  if (!is_checking_) schedule_check();
}

void JobExpiry::schedule_check() {
  if (checks_.empty()) return;
  const Instant due = Instant::from_unix_nanos(checks_.top().due_ns);
  continue_after(pace_.delay_for(due - services_.clock.wall()));
}

// It never postpones a check.
void JobExpiry::continue_after(Duration pause) {
  is_checking_ = false;
  const Duration time = services_.clock.steady() + pause;
  if (checks_.empty() || time >= wakes_at_) return;
  wakes_at_ = time;
  next_check_at_ = services_.clock.wall() + pause;
  term_.after(pause, [this] { check_due(); });
}

void JobExpiry::retry_later(const Checks& checks) {
  for (const Check& check : checks) checks_.push(check);
  continue_after(kRetryPause);
}

void JobExpiry::check_due() {
  DK_ASSERT(!is_checking_);
  wakes_at_ = Duration::max();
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
  if (!due.empty()) return read(due, now);
  taken == kJobsAtOnce ? continue_after(pace_.batch_pause()) : schedule_check();
}

void JobExpiry::read(const Checks& due, Instant now) {
  const auto work = [&store = services_.store, zone = services_.server_zone, due, now,
                     since = leading_since_, is_virtual = pace_.is_virtual]() -> Result<Checked> {
    // Nothing can change during a virtual read, and a snapshot in memory would copy every row.
    const std::unique_ptr<store::Reader> snapshot = is_virtual ? nullptr : store.snapshot();
    const store::Reader& reader = is_virtual ? store.reader() : *snapshot;
    DK_ASSIGN(const auto pause, state::read_scheduler_pause(reader));
    if (pause) return fail(ErrorCode::Unavailable, "the scheduler is paused");
    Checked checked;
    for (const Check& check : due) {
      const auto time = find_deletion_time(reader, check.uid, zone, since, now);
      if (!time) log::error("job: Could not check delete_after", {{"error", time.error()}});
      // An expires_at can be too late for nanoseconds.
      const Instant next = std::min(time.value_or(now + minutes(1)), now + hours(24 * 366));
      if (next.is_zero()) continue;
      // The time of a job that can still run moves with the clock.
      const bool is_unfinished =
          is_virtual && time && *time > now &&
          find_deletion_time(reader, check.uid, zone, since, now + nanoseconds(1))
                  .value_or(*time) != *time;
      (is_unfinished ? checked.unfinished : checked.finished)
          .push_back({std::max(next, now).unix_nanos(), check.uid, check.version});
    }
    return checked;
  };
  const auto then = [this, due, now](const Result<Checked>& checked) {
    checked ? delete_due(*checked, now) : retry_later(due);
  };
  is_checking_ = true;
  has_changed_ = false;
  if (!term_.read(work, then)) retry_later(due);
}

void JobExpiry::delete_due(const Checked& checked, Instant now) {
  DK_ASSERT(is_checking_);
  for (const Check& check : checked.unfinished)
    has_changed_ ? checks_.push(check) : unfinished_.push_back(check);
  std::vector<raft::Command> commands;
  std::vector<std::pair<std::string, bool>> names;  // With whether the job is spent.
  state::JobSummary job;
  for (Check check : checked.finished) {
    if (check.due_ns <= now.unix_nanos() && services_.index.find(check.uid, &job)) {
      store::DeleteJobCommand command;
      command.set_name(job.name);
      command.set_expected_uid(check.uid);
      command.set_expected_version(check.version);
      const char* cause = job.may_be_spent ? "ephemeral" : "delete_after";
      commands.push_back(
          state::with_author(state::make_command(state::Kind::DeleteJob, command), cause));
      names.emplace_back(job.name, static_cast<bool>(job.may_be_spent));
      check.due_ns = (now + kRetryPause).unix_nanos();  // In case the deletion fails.
    }
    checks_.push(check);
  }
  if (commands.empty()) return continue_after(pace_.batch_pause());
  term_.propose(
      std::move(commands), [this, names](const Result<std::vector<raft::Outcome>>& outcomes) {
        for (std::size_t i = 0; outcomes && i < outcomes->size(); ++i) {
          if ((*outcomes)[i].code != ErrorCode::Ok) continue;
          const auto& [name, is_spent] = names[i];
          log::info(is_spent ? "job: Deleted the ephemeral job, which owes nothing any more"
                             : "job: Deleted the job because of its delete_after",
                    {{"job", name}});
        }
        continue_after(outcomes ? pace_.batch_pause() : kRetryPause);
      });
}

}  // namespace dkron::runner
