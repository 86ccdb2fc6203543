// Moves trees back to Dkron 4, from any state that a cutover can leave. The stages of the root say
// where to continue:
//
//   source            target    next step
//   none              any       none
//   leaving or moved  disabled  restore the source's jobs
//   leaving or moved  enabled   let the target's root expire
//   leaving or moved  leaving   enable the source's root from the switch time on
//   returning         any       wait for the target's last run; disable the tree; remove the marks
//
// The source keeps its own definitions and history.
#include <algorithm>
#include <utility>

#include "tools/migrate/handover.h"
#include "tools/migrate/marks.h"

namespace dkron::migrate {
namespace {

class Rollback final : public Handover {
 public:
  explicit Rollback(const Session& session)
      : Handover(session, session.target), source_(session.source), target_(session.target) {}

 private:
  Result<std::optional<Instant>> begin(const Tree& tree) override;
  Result<void> finish(const Tree& tree) override;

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
  const Mark mark = *there ? mark_of(**there) : Mark();
  if (mark.stage == Stage::None) return std::nullopt;
  if (mark.stage == Stage::Returning) return mark.at;
  const model::Job& root = **there;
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

Result<void> Rollback::restore_children(const Tree& tree) {
  for (const model::Job& listed : std::span(tree).subspan(1)) {
    const auto job = source_.find_job(listed.name);
    if (!job) return fail(job.error());
    if (!*job || mark_of(**job).stage == Stage::None) continue;
    const auto here = target_.find_job(listed.name);
    if (!here) return fail(here.error());
    model::Job restored = unmarked(**job);
    restored.disabled = restored.disabled || !*here || (*here)->disabled;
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

}  // namespace

Summary roll_back(const Session& session, std::span<const Tree> trees) {
  return Rollback(session).run(trees);
}

}  // namespace dkron::migrate
