#include "tools/migrate/handover.h"

#include <algorithm>
#include <utility>

#include "lib/base/try.h"
#include "tools/migrate/marks.h"

namespace dkron::migrate {
namespace {

constexpr Duration kMidSecondFrom = milliseconds(250);
constexpr Duration kMidSecondUntil = milliseconds(650);
constexpr Duration kIdlePoll = milliseconds(100);
constexpr Duration kDrainPoll = milliseconds(500);
// A run is visible this long after its scheduled time at the latest.
constexpr Duration kSettleTime = seconds(1);
// The next scheduled time is half a second after a switch time; the rest allows for clock error.
constexpr Duration kLateAfter = milliseconds(300);
// No write arrives later than this, so later executions were started manually.
constexpr Duration kLatestWrite = seconds(35);
constexpr int kSaveTries = 3;

bool is_running(const Tree& tree, const std::set<std::string>& running) {
  return std::ranges::any_of(tree, [&](const auto& job) { return running.contains(job.name); });
}

bool has_same_handover_state(const model::Job& a, const model::Job& b) {
  const Mark first = mark_of(a);
  const Mark second = mark_of(b);
  return a.disabled == b.disabled && first.stage == second.stage && first.at == second.at;
}

}  // namespace

struct Handover::Pending {
  const Tree* tree = nullptr;
  Instant at;
  bool was_idle = false;
};

bool is_exclusive(const model::Job& job) {
  return job.concurrency == "forbid" || job.ephemeral;
}

Summary Handover::run(std::span<const Tree> trees) {
  trees_ = trees;
  Summary summary;
  std::vector<Pending> pending;
  bool is_stopped = false;
  for (const Tree& tree : trees) {
    if (is_stopped || session_.is_interrupted()) {
      ++summary.unfinished;
      continue;
    }
    const auto at = begin(tree);
    if (!at) {
      session_.report(tree.front().name, "failed: " + at.error().message);
      ++summary.unfinished;
      is_stopped = at.error().code == ErrorCode::Unavailable;
    } else if (*at) {
      pending.push_back({&tree, **at});
    } else {
      ++summary.unchanged;
    }
  }
  finish_all(std::move(pending), &summary);
  return summary;
}

// A tree must be idle twice in a row, because nothing runs between a parent and its child.
void Handover::finish_all(std::vector<Pending> pending, Summary* summary) {
  std::string why = "its last run in the old cluster has not finished";
  const Duration limit = session_.timeout + kLead + 3 * kSettleTime;
  for (Duration waited{0}; !pending.empty() && waited <= limit; waited += kDrainPoll) {
    if (session_.is_interrupted()) {
      why = "interrupted";
      break;
    }
    const Instant now = std::min(session_.source.now(), session_.target.now());
    const auto running = from_.running_jobs();
    if (!running) why = running.error().message;
    for (Pending& entry : pending) {
      const bool is_idle =
          running && now > entry.at + kSettleTime / 2 && !is_running(*entry.tree, *running);
      if (!std::exchange(entry.was_idle, is_idle) || !is_idle || session_.is_interrupted())
        continue;
      const auto finished = finish(*entry.tree);
      if (!finished)
        session_.report(entry.tree->front().name, "failed: " + finished.error().message);
      ++(finished ? summary->moved : summary->unfinished);
      entry.tree = nullptr;
    }
    std::erase_if(pending, [](const Pending& entry) { return entry.tree == nullptr; });
    if (!pending.empty()) session_.sleep(kDrainPoll);
  }
  for (const Pending& entry : pending)
    session_.report(entry.tree->front().name, "the schedule has moved, but cleanup waits: " + why);
  summary->unfinished += pending.size();
}

Result<model::Job> Handover::get_job(Cluster& cluster, const std::string& name) {
  auto job = cluster.find_job(name);
  if (!job) return fail(job.error());
  if (!*job) return fail(ErrorCode::NotFound, "job " + name + " was deleted in the meantime");
  return std::move(**job);
}

void Handover::wait_until(Cluster& cluster, Instant time) const {
  if (const Duration left = time - cluster.now(); left > Duration(0)) session_.sleep(left);
}

void Handover::wait_for_mid_second(Cluster& cluster) const {
  const Instant now = cluster.now();
  const bool is_past = nanoseconds(now.nanos()) > kMidSecondUntil;
  wait_until(cluster, now.floor_seconds() + seconds(is_past ? 1 : 0) + kMidSecondFrom);
}

Result<void> Handover::save_checked(Cluster& cluster, const model::Job& job) const {
  Error failure{ErrorCode::Conflict,
                "the change to job " + job.name + " was overwritten; is something else saving it?"};
  for (int tries = 0; tries < kSaveTries; ++tries) {
    if (tries > 0) wait_for_mid_second(cluster);
    const auto saved = cluster.save_job(job);
    if (!saved) failure = saved.error();
    const auto stored = get_job(cluster, job.name);
    if (!stored) return fail(stored.error());
    // See RestCluster::save_job() for a write that is stored, but not scheduled.
    const bool is_scheduled = saved || saved.error().code != ErrorCode::NotFound;
    if (is_scheduled && has_same_handover_state(*stored, job)) return {};
  }
  return fail(failure);
}

bool Handover::was_taken_elsewhere(const model::Job& job) const {
  const std::string taker = taker_of(job);
  return !taker.empty() && !session_.target_id.empty() && taker != session_.target_id;
}

Result<bool> Handover::shows_cutover(const model::Job& job, const model::Job& here) {
  const Stage stage_here = mark_of(here).stage;
  if (!here.disabled || stage_here == Stage::Leaving) return true;
  // A job that has its mark here too was copied after the cutover.
  if (was_taken_elsewhere(job) || stage_here != Stage::None) return false;
  if (mark_of(job).stage != Stage::Moved) return true;
  // Otherwise a snapshot from before the cutover has been restored.
  DK_ASSIGN(const Instant changed_at, session_.target.changed_at(job.name));
  return changed_at >= mark_of(job).at;
}

Result<void> Handover::check_taken_here(const model::Job& job) {
  const Stage stage = mark_of(job).stage;
  if (stage != Stage::Leaving && stage != Stage::Moved) return {};
  DK_ASSIGN(const auto here, session_.target.find_job(job.name));
  const bool is_elsewhere = was_taken_elsewhere(job);
  if (here || !is_elsewhere) {
    if (!here && (stage == Stage::Leaving || (job.ephemeral && !taker_of(job).empty()))) return {};
    DK_ASSIGN(const bool is_accounted_for,
              here ? shows_cutover(job, *here) : was_deleted_here(job));
    if (is_accounted_for) return {};
  }
  const std::string where = is_elsewhere ? " to cluster " + taker_of(job) + ", and this one, " +
                                               session_.target_id + ", does not run it"
                            : here       ? ", but this cluster has only a copy that it never ran"
                                         : ", but this cluster does not have it";
  return fail(ErrorCode::Conflict,
              "job " + job.name + " was cut over" + where +
                  ", so it may run nowhere. Check --api-addr. If the cluster that took it is lost, "
                  "use --rollback --source-only" +
                  (here ? "" : ". If you deleted the job, delete it on the source too"));
}

// Unless the target knows of this cutover or a later one, it may have been restored from before it.
Result<bool> Handover::was_deleted_here(const model::Job& job) {
  if (!latest_cutover_) {
    DK_ASSIGN(latest_cutover_, find_latest_cutover());
  }
  return !latest_cutover_->is_zero() && *latest_cutover_ >= mark_of(job).at;
}

// The latest switch time of the moved jobs that the target has.
Result<Instant> Handover::find_latest_cutover() {
  Instant latest;
  for (auto tree = trees_.rbegin(); tree != trees_.rend(); ++tree) {
    for (const model::Job& job : *tree) {
      if (mark_of(job).stage == Stage::None || mark_of(job).at <= latest) continue;
      DK_ASSIGN(const auto here, session_.target.find_job(job.name));
      DK_ASSIGN(const bool is_held, here ? shows_cutover(job, *here) : Result<bool>(false));
      if (is_held) latest = mark_of(job).at;
    }
  }
  return latest;
}

Result<Handover::Waited> Handover::wait_for_idle(const Tree& tree) const {
  Waited waited;
  const Instant deadline = from_.now() + session_.timeout;
  while (true) {
    const Instant now = from_.now();
    const auto running = from_.running_jobs();
    if (!running) return fail(running.error());
    waited.is_idle = !is_running(tree, *running);
    if (waited.is_idle) return waited;
    waited.last_busy = now;
    if (now >= deadline || session_.is_interrupted()) return waited;
    session_.sleep(kIdlePoll);
  }
}

Result<void> Handover::wait_before_switch(const Tree& tree) const {
  if (std::ranges::none_of(tree, is_exclusive)) return {};
  const auto waited = wait_for_idle(tree);
  if (!waited) return fail(waited.error());
  if (waited->is_idle) return {};
  return fail(ErrorCode::Timeout,
              "it is still running and must not overlap itself, so it has not moved; try again "
              "later, or raise --timeout");
}

Result<Instant> Handover::covered_until(const std::string& name, Instant at) const {
  if (from_.now() < at + kLateAfter) return at;
  session_.sleep(kSettleTime);
  const auto executions = from_.executions(name);
  if (!executions) return fail(executions.error());
  Instant until = at;
  for (const model::Execution& run : *executions) {
    const Instant triggered = Instant::from_unix_nanos(run.group);
    if (triggered < at + kLatestWrite) until = std::max(until, triggered);
  }
  return until;
}

}  // namespace dkron::migrate
