// Moves trees back to Dkron 4, from any state that a cutover can leave. The stages of the root say
// where to continue:
//
//   source            target    next step
//   none              any       restore dependent jobs that still have a mark
//   leaving or moved  disabled  restore the source's jobs
//   leaving or moved  enabled   let the target's root expire
//   leaving or moved  leaving   enable the source's root from the switch time on
//   returning         any       wait for the target's last run; disable the tree; remove the marks
//
// The source keeps its own definitions and history.
#include <algorithm>
#include <utility>

#include "lib/base/try.h"
#include "tools/migrate/handover.h"
#include "tools/migrate/marks.h"

namespace dkron::migrate {
namespace {

class Rollback final : public Handover {
 public:
  explicit Rollback(const Session& session)
      : Handover(session, session.target), source_(session.source), target_(session.target) {}

  // Whether the tree had a mark.
  Result<bool> reclaim(const Tree& tree);

 private:
  Result<std::optional<Instant>> begin(const Tree& tree) override;
  Result<void> finish(const Tree& tree) override;

  Result<std::optional<Instant>> begin_unmarked(const Tree& tree, const model::Job& root);
  Result<void> restore_children(const Tree& tree);
  Result<void> restore_root(const model::Job& root, bool is_disabled);
  Result<Instant> stop_on_target(const Tree& tree, const model::Job& root);
  Result<Instant> start_on_source(const model::Job& root, Instant at);
  void report_gap(const model::Job& root, Instant from);

  Cluster& source_;
  Target& target_;
};

Result<std::optional<Instant>> Rollback::begin(const Tree& tree) {
  const auto there = source_.find_job(tree.front().name);
  if (!there) return fail(there.error());
  if (!*there) return std::nullopt;
  const model::Job& root = **there;
  const Mark mark = mark_of(root);
  if (mark.stage == Stage::None) return begin_unmarked(tree, root);
  if (mark.stage == Stage::Returning) return mark.at;
  DK_TRY(check_taken_here(root));
  const auto here = target_.find_job(root.name);
  if (!here) return fail(here.error());
  if (auto restored = restore_children(tree); !restored) return fail(restored.error());

  const Mark mark_here = *here ? mark_of(**here) : Mark();
  if (mark_here.stage != Stage::Leaving && (!*here || (*here)->disabled)) {
    // After a finished move, somebody has stopped the job on purpose, or it was ephemeral.
    const bool stays_disabled = mark.stage == Stage::Moved || (!*here && root.ephemeral);
    if (auto restored = restore_root(root, stays_disabled); !restored)
      return fail(restored.error());
    if (!stays_disabled) report_gap(root, mark.at);
    session().report(root.name, stays_disabled
                                    ? "is disabled or deleted here, so it stays disabled there"
                                    : "had not started here, and runs on the source again");
    return std::nullopt;
  }
  auto at = mark_here.stage == Stage::Leaving ? mark_here.at : stop_on_target(tree, root);
  if (!at) return fail(at.error());
  const auto started = start_on_source(root, *at);
  if (started) return *started;
  // This code keeps further trees from being stopped.
  return fail(ErrorCode::Unavailable, started.error().message + ". THE JOB MAY RUN NOWHERE after " +
                                          format_rfc3339(*at) + ": run --rollback again now");
}

// A root that somebody has enabled on the source runs in both clusters, without its children there.
Result<std::optional<Instant>> Rollback::begin_unmarked(const Tree& tree, const model::Job& root) {
  const bool was_enabled = !root.disabled && root.metadata && root.metadata->contains(kMarkKey);
  const auto is_marked = [](const model::Job& job) { return mark_of(job).stage != Stage::None; };
  if (!was_enabled && std::ranges::none_of(tree, is_marked)) return std::nullopt;
  for (const model::Job& job : std::span(tree).subspan(1)) DK_TRY(check_taken_here(job));
  DK_TRY(restore_children(tree));
  if (!was_enabled) return std::nullopt;
  DK_ASSIGN(auto here, target_.find_job(root.name));
  if (here && !std::exchange(here->disabled, true)) DK_TRY(target_.save_job(*here));
  return source_.now();
}

Result<void> Rollback::restore_children(const Tree& tree) {
  for (const model::Job& listed : std::span(tree).subspan(1)) {
    const auto job = source_.find_job(listed.name);
    if (!job) return fail(job.error());
    if (!*job || mark_of(**job).stage == Stage::None) continue;
    const auto here = target_.find_job(listed.name);
    if (!here) return fail(here.error());
    model::Job restored = unmarked(**job);
    const bool is_stopped = (!*here || (*here)->disabled) && !was_taken_elsewhere(**job);
    restored.disabled = restored.disabled || is_stopped;
    if (is_stopped)
      session().report(listed.name, "is disabled or deleted here, so it stays disabled there");
    if (auto saved = save_checked(source_, restored); !saved) return saved;
  }
  return {};
}

Result<void> Rollback::restore_root(const model::Job& root, bool is_disabled) {
  wait_for_mid_second(source_);
  model::Job job = unmarked(root);
  job.disabled = is_disabled;
  if (!is_disabled && is_in_grace_period(job, source_.now())) {
    session().report(job.name, "stays disabled there, because Dkron 4 would run @after again");
    job.disabled = true;
  }
  return save_checked(source_, job);
}

Result<Instant> Rollback::stop_on_target(const Tree& tree, const model::Job& root) {
  // The source runs the job until the switch time of an unfinished cutover.
  wait_until(source_, mark_of(root).at);
  // A source that is paused or read-only could not start what is stopped here.
  wait_for_mid_second(source_);
  if (auto saved = source_.save_job(root); !saved) return fail(saved.error());
  if (auto idle = wait_before_switch(tree); !idle) return fail(idle.error());
  auto job = get_job(target_, root.name);
  if (!job) return fail(job.error());
  if (!job->has_same_schedule(root)) {
    session().report(root.name, "warning: its schedule was changed here, but the source keeps " +
                                    model::schedule_text(root));
  }
  const Instant at = switch_time_after(std::max(source_.now(), target_.now()));
  if (auto saved = save_checked(target_, as_leaving(std::move(*job), at)); !saved) {
    return fail(saved.error().code,
                saved.error().message +
                    ". If this cluster stored the change, the job runs nowhere: try again now");
  }
  return at;
}

Result<Instant> Rollback::start_on_source(const model::Job& root, Instant at) {
  const auto after = covered_until(root.name, at);
  if (!after) return fail(after.error());
  wait_for_mid_second(source_);
  model::Job returning = as_returning(unmarked(root), *after);
  if (is_in_grace_period(root, std::max(*after, source_.now()))) returning.disabled = true;
  if (auto saved = save_checked(source_, returning); !saved) return fail(saved.error());
  session().report(root.name,
                   "scheduled times after " + format_rfc3339(*after) + " run on the source");
  report_gap(root, *after);
  return *after;
}

void Rollback::report_gap(const model::Job& root, Instant from) {
  const Instant now = source_.now();
  if (!is_due_between(root, from, now)) return;
  session().report(root.name, "warning: scheduled times from " + format_rfc3339(from) + " to " +
                                  format_rfc3339(now.floor_seconds()) +
                                  " did not run, because Dkron 4 cannot make up for them");
}

Result<void> Rollback::finish(const Tree& tree) {
  const std::string& name = tree.front().name;
  bool is_deleted_here = false;
  for (const model::Job& listed : tree) {
    auto job = target_.find_job(listed.name);
    if (!job) return fail(job.error());
    if (!*job) {
      is_deleted_here = is_deleted_here || listed.name == name;
      continue;
    }
    model::Job stopped = unmarked(std::move(**job));
    stopped.disabled = true;
    if (auto saved = target_.save_job(stopped); !saved) return saved;
  }
  // The root's mark on the source goes last, because it says that there is work left.
  const auto root = source_.find_job(name);
  if (!root) return fail(root.error());
  if (*root) {
    auto restored = restore_root(**root, is_deleted_here && (*root)->ephemeral);
    if (!restored) return restored;
  }
  session().report(name, "moved back");
  return {};
}

// The root is last, so that its runs find their dependent jobs enabled.
Result<bool> Rollback::reclaim(const Tree& tree) {
  bool was_marked = false;
  for (auto listed = tree.rbegin(); listed != tree.rend(); ++listed) {
    if (mark_of(*listed).stage == Stage::None) continue;
    DK_ASSIGN(const auto job, source_.find_job(listed->name));
    if (!job || mark_of(*job).stage == Stage::None) continue;
    was_marked = true;
    DK_TRY(restore_root(*job, false));
    session().report(job->name, "is back on the source; its scheduled times since " +
                                    format_rfc3339(mark_of(*job).at) + " are not made up for");
    if (job->ephemeral)
      session().report(job->name, "warning: it is ephemeral, and may have run in the lost cluster");
  }
  return was_marked;
}

}  // namespace

Summary reclaim(const Session& session, std::span<const Tree> trees) {
  Rollback rollback(session);
  Summary summary;
  bool is_stopped = false;
  for (const Tree& tree : trees) {
    if (is_stopped || session.is_interrupted()) {
      ++summary.unfinished;
    } else if (const auto was_marked = rollback.reclaim(tree)) {
      ++(*was_marked ? summary.moved : summary.unchanged);
    } else {
      session.report(tree.front().name, "failed: " + was_marked.error().message);
      ++summary.unfinished;
      is_stopped = was_marked.error().code == ErrorCode::Unavailable;
    }
  }
  return summary;
}

Summary roll_back(const Session& session, std::span<const Tree> trees) {
  return Rollback(session).run(trees);
}

}  // namespace dkron::migrate
