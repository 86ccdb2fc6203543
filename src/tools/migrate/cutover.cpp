// Moves trees from Dkron 4 to this cluster. The stage of the root on the source, and whether the
// root is enabled on the target, say where to continue:
//
//   source   target    next step
//   none     any       copy the tree with its root disabled; let the source's root expire
//   leaving  disabled  enable the target's root from the switch time on
//   leaving  enabled   wait for the source's last run; add its history; disable the tree there
//   moved    any       none, but it is an error if the target has lost the tree
//
// The source is stopped before the target is started, so a crash in between delays runs and never
// repeats them.
#include <algorithm>
#include <utility>

#include "lib/base/try.h"
#include "tools/migrate/handover.h"
#include "tools/migrate/history.h"
#include "tools/migrate/marks.h"

namespace dkron::migrate {
namespace {

// Until the tree has moved, the target makes up for every scheduled time within this window.
constexpr model::MissedRuns kCatchUp{model::MissedPolicy::All, seconds(60)};
constexpr Duration kCatchUpTimeout = seconds(60);
constexpr Duration kCatchUpPoll = milliseconds(100);
constexpr int kSwitchTimeTries = 10;
constexpr int kEnableTries = 10;

class Cutover final : public Handover {
 public:
  explicit Cutover(const Session& session)
      : Handover(session, session.source), source_(session.source), target_(session.target) {}

 private:
  Result<std::optional<Instant>> begin(const Tree& tree) override;
  Result<void> finish(const Tree& tree) override;

  Result<void> check_children_moved(const Tree& tree);
  Result<void> copy(const Tree& tree);
  Result<model::Job> stop_on_source(const std::string& name);
  Result<void> start_on_target(const Tree& tree, const model::Job& leaving);
  Result<Instant> wait_for_last_run(const Tree& tree, const model::Job& leaving, Instant after);
  Result<void> restore_missed_runs(const model::Job& root);
  Result<void> retire(const std::string& name, Instant at);

  Cluster& source_;
  Target& target_;
};

Result<std::optional<Instant>> Cutover::begin(const Tree& tree) {
  const std::string& name = tree.front().name;
  const auto unchanged = [&](const std::string& why) {
    session().report(name, why);
    return std::optional<Instant>();
  };
  auto there = source_.find_job(name);
  if (!there) return fail(there.error());
  if (!*there) return unchanged("no longer exists on the source");
  const auto here = target_.find_job(name);
  if (!here) return fail(here.error());
  model::Job root = std::move(**there);
  const Stage stage = mark_of(root).stage;
  DK_TRY(check_taken_here(root));
  if (stage == Stage::Returning || (*here && mark_of(**here).stage == Stage::Leaving))
    return fail(ErrorCode::Conflict, "its rollback is unfinished; run --rollback again first");
  const bool is_enabled_here = *here && !(*here)->disabled;
  if (stage == Stage::Moved) {
    DK_TRY(check_children_moved(tree));
    return unchanged(is_enabled_here ? "has already moved"
                                     : "has already moved, and was disabled or deleted here");
  }
  // The copy precedes the mark, so a missing ephemeral job has run here and was deleted.
  const bool has_started_here = is_enabled_here || (!*here && root.ephemeral);
  if (stage == Stage::Leaving && has_started_here) return mark_of(root).at;
  if (stage == Stage::None && root.disabled) {
    if (is_enabled_here) return unchanged("is disabled on the source, and enabled here already");
    if (auto copied = copy(tree); !copied) return fail(copied.error());
    return unchanged("is disabled on the source, and was copied as disabled");
  }
  if (stage == Stage::None) {
    if (auto idle = wait_before_switch(tree); !idle) return fail(idle.error());
  }
  if (auto copied = copy(tree); !copied) return fail(copied.error());
  if (stage == Stage::None) {
    auto leaving = stop_on_source(name);
    if (!leaving) return fail(leaving.error());
    root = std::move(*leaving);
  }
  if (auto started = start_on_target(tree, root); !started) {
    return fail(started.error().code, started.error().message + ". THE JOB MAY RUN NOWHERE after " +
                                          format_rfc3339(mark_of(root).at) +
                                          ": run --cutover or --rollback now");
  }
  return mark_of(root).at;
}

Result<void> Cutover::check_children_moved(const Tree& tree) {
  for (const model::Job& job : std::span(tree).subspan(1)) {
    DK_TRY(check_taken_here(job));
    if (job.disabled) continue;
    DK_ASSIGN(const auto here, target_.find_job(job.name));
    if (here) continue;
    return fail(ErrorCode::Conflict, "its dependent job " + job.name +
                                         " was added on the source after the cutover, and runs "
                                         "nowhere; create it here, or delete it there");
  }
  return {};
}

Result<void> Cutover::copy(const Tree& tree) {
  for (const model::Job& listed : tree) {
    const auto stored = get_job(source_, listed.name);
    if (!stored) return fail(stored.error());
    // A job that only a list of dependent jobs starts has no parent on the source.
    const bool is_linked = !stored->is_child() && stored->schedule == "@manually";
    if (stored->parent_job != listed.parent_job && !is_linked)
      return fail(ErrorCode::Conflict, "the parent of " + listed.name + " has changed; try again");
    model::Job job = unmarked(*stored);
    job.parent_job = listed.parent_job;
    // An ephemeral job runs only once, and a later edit could bring it back after its deletion.
    if (!job.is_child() && !job.disabled && !job.ephemeral) job.missed_runs = kCatchUp;
    job.disabled = job.disabled || !job.is_child();
    if (auto saved = target_.save_job(job); !saved) return saved;
    // Also without any history: this proves that the target can enable the job later.
    if (auto copied = copy_history(*stored, source_, Counting::Raise, target_); !copied)
      return copied;
  }
  return {};
}

Result<model::Job> Cutover::stop_on_source(const std::string& name) {
  for (int tries = 0; tries < kSwitchTimeTries; ++tries) {
    wait_for_mid_second(source_);
    const auto job = get_job(source_, name);
    if (!job) return fail(job.error());
    if (job->disabled) return fail(ErrorCode::Conflict, "it was just disabled; try again");
    if (const auto at = choose_switch_time(*job, source_.now())) {
      model::Job leaving = taken_by(as_leaving(unmarked(*job), *at), session().target_id);
      const auto saved = save_checked(source_, leaving);
      if (saved) return leaving;
      return fail(saved.error().code,
                  saved.error().message +
                      ". If the source stored the change, the job runs nowhere: try again now");
    }
    session().sleep(seconds(1));
  }
  return fail(ErrorCode::Timeout, "found no gap between two scheduled times; try again");
}

Result<void> Cutover::start_on_target(const Tree& tree, const model::Job& leaving) {
  auto after = covered_until(leaving.name, mark_of(leaving).at);
  if (after && is_exclusive(leaving)) after = wait_for_last_run(tree, leaving, *after);
  if (!after) return fail(after.error());
  if (leaving.ephemeral) {
    const auto remains = source_.find_job(leaving.name);
    if (!remains) return fail(remains.error());
    if (!*remains) return {};
  }
  // The job is scheduled nowhere until this succeeds, so it outlasts a failover of the target.
  auto enabled = target_.enable_after(leaving, *after);
  for (int tries = 1; !enabled && tries < kEnableTries; ++tries) {
    session().sleep(seconds(1));
    enabled = target_.enable_after(leaving, *after);
  }
  if (!enabled) return enabled;
  session().report(leaving.name, "scheduled times after " + format_rfc3339(*after) + " run here");
  if (const Instant edge = target_.now() - kCatchUp.window; is_due_between(leaving, *after, edge)) {
    session().report(leaving.name,
                     "warning: scheduled times up to " + format_rfc3339(edge.floor_seconds()) +
                         " passed during the interruption; they are recorded as missed");
  }
  return {};
}

// Returns the time after which the target takes over.
Result<Instant> Cutover::wait_for_last_run(const Tree& tree, const model::Job& leaving,
                                           Instant after) {
  if (is_due_between(leaving, after - 2 * kLead, after)) wait_until(source_, after);
  const auto waited = wait_for_idle(tree);
  if (!waited) return fail(waited.error());
  if (!waited->is_idle)
    session().report(leaving.name, "warning: it still runs on the source; a run here can overlap");
  // Dkron 4 would have skipped the scheduled times that passed while the job was running.
  return leaving.concurrency == "forbid" ? std::max(after, waited->last_busy) : after;
}

Result<void> Cutover::finish(const Tree& tree) {
  const std::string& name = tree.front().name;
  const auto root = source_.find_job(name);
  if (!root) return fail(root.error());
  if (!*root && tree.front().ephemeral) {
    session().report(name, "is ephemeral and has finished on the source");
    return target_.delete_job(name);
  }
  if (!*root || mark_of(**root).stage != Stage::Leaving) {
    return fail(ErrorCode::Conflict,
                "it was replaced or deleted on the source during the cutover, and may run in both "
                "clusters; stop whatever changes jobs there, and try again");
  }
  if (auto restored = restore_missed_runs(**root); !restored) return restored;
  // The root is last, because its mark says that the whole tree has moved.
  for (auto job = tree.rbegin(); job != tree.rend(); ++job) {
    if (auto retired = retire(job->name, mark_of(**root).at); !retired) return retired;
  }
  session().report(name, "moved");
  return {};
}

Result<void> Cutover::restore_missed_runs(const model::Job& root) {
  if (root.ephemeral) return {};
  for (Duration waited{0}; waited < kCatchUpTimeout; waited += kCatchUpPoll) {
    auto job = get_job(target_, root.name);
    if (!job) return fail(job.error());
    if (job->next.is_zero() || job->next > target_.now()) {
      job->missed_runs = root.missed_runs;
      return target_.save_job(*job);
    }
    session().sleep(kCatchUpPoll);
  }
  return fail(ErrorCode::Timeout, "its runs here are overdue; see `dkron job explain`");
}

Result<void> Cutover::retire(const std::string& name, Instant at) {
  const auto job = source_.find_job(name);
  if (!job) return fail(job.error());
  if (!*job) return {};
  if (has_results(**job)) {
    auto copied = copy_history(**job, source_, Counting::Add, target_);
    // An ephemeral job may be gone from the target by now.
    if (!copied && copied.error().code != ErrorCode::NotFound) return copied;
  }
  const model::Job own = unmarked(**job);
  if (own.disabled) return {};
  return save_checked(source_, taken_by(as_moved(own, at), session().target_id));
}

}  // namespace

Summary cut_over(const Session& session, std::span<const Tree> trees) {
  return Cutover(session).run(trees);
}

}  // namespace dkron::migrate
