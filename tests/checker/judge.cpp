#include "judge.h"

#include <algorithm>
#include <ranges>

#include "core/state/invariants.h"
#include "core/state/owed/finish_plan.h"

namespace dkron::checker {
namespace {

void check_rows(World& world) {
  for (const std::string& violation : must(state::check_invariants(world.cluster.reader())))
    world.fault("invariant", violation);
  std::set<std::string> ids;
  for (const auto& row : world.cluster.rows<store::Execution>("x/")) {
    if (!ids.insert(row.job_name() + model::to_execution(row, {}).id()).second)
      world.fault("same-id", "two executions of " + row.job_name() + " have the same ID");
  }
}

// What a user is told: the causes of the owed times, and the steps that are done.
std::string summarize(const World& world) {
  std::string text;
  for (const state::OwedEntry& entry : world.cluster.owed())
    text.append(state::cause_name(entry)).append(";");
  for (const auto& run : world.cluster.rows<store::PipelineRun>("y/p/")) {
    if (run.superseded_by() != 0) continue;
    const auto pipeline = must(state::Pipeline::read(world.cluster.reader(), run));
    for (state::StepId id = 0; id < pipeline.graph().size(); ++id) {
      if (pipeline.phase(id) == state::StepPhase::Succeeded) text += pipeline.graph()[id].job();
    }
  }
  return text;
}

void check_report_order(World& world) {
  if (world.pending_reports.size() < 2) return;
  World forward = world;
  World backward = world;
  for (const std::string& reporter : world.pending_reports) report(forward, reporter);
  for (const std::string& reporter : world.pending_reports | std::views::reverse)
    report(backward, reporter);
  if (summarize(forward) != summarize(backward))
    world.fault("report-order", summarize(forward) + " or " + summarize(backward));
}

void let_all_succeed(World& world) {
  // Each result can start further attempts.
  for (std::size_t index = 0; index < world.attempts.size(); ++index) {
    if (world.attempts[index].reality != Attempt::Reality::Running) continue;
    world.attempts[index].reality = Attempt::Reality::Succeeded;
    world.deliver(index);
    world.settle();
  }
}

// A user who finishes whatever is owed, and marks a step only if it cannot be finished.
void follow_advice(World& world, bool shows) {
  constexpr int kRoundsLimit = 6;
  for (int round = 0; round < kRoundsLimit; ++round) {
    let_all_succeed(world);
    if (shows) std::printf("-- following the advice\n%s", describe(world).c_str());
    const auto entries = world.cluster.owed();
    if (entries.empty()) return;
    const store::Reader& reader = world.cluster.reader();
    const state::FoundJob root = world.cluster.job(kRoot);
    const auto running = must(state::TimesInProgress::read(reader, root.state));
    const auto plan =
        must(state::plan_finish(reader, root, running, entries.front(), world.cluster.now()));
    if (plan.action != state::FinishPlan::Action::Blocked) {
      finish(world, state::needs_consent(entries.front()));
    } else if (!mark(world, entries.front().step().empty() ? kRoot : entries.front().step())) {
      return world.fault("stuck", plan.cause);
    }
    world.settle();
  }
  world.fault("stuck", "the list does not become empty");
}

void check_work(World& world) {
  if (world.faults.contains("stuck")) return;
  const auto done_at = [&world](const std::string& part) {
    return std::max(world.done_at(part), world.lost ? world.lost->done_at(part) : 0);
  };
  for (const auto& [part, since] : world.wishes.required_since) {
    if (done_at(part) == 0 || done_at(part) < since)
      return world.fault("undone", part + " is neither done nor owed");
    if (!world.scenario().job(part.substr(0, 1)).has("'finally'")) continue;
    // The root can be backfilled alone. Nobody can clean up after a run that is still unreported.
    const bool is_outdated = std::ranges::any_of(world.attempts, [&](const Attempt& above) {
      return above.job == "b" && above.group > done_at(part) && !above.known_since.is_zero();
    });
    if (is_outdated) world.fault("cleanup", "b has run after " + part);
  }
}

}  // namespace

std::map<std::string, std::string> judge(const World& start, bool shows) {
  World world = start;
  check_rows(world);
  check_report_order(world);
  for (const JobShape& job : world.scenario().jobs) {
    if (world.cluster.job(job.name).state.has_hold()) set_hold(world, job.name, false);
  }
  world.settle();
  follow_advice(world, shows);
  check_work(world);
  if (world.pending_reports.empty() || !world.faults.empty()) return world.faults;
  for (const std::string& reporter : start.pending_reports) report(world, reporter);
  follow_advice(world, shows);
  check_work(world);
  return world.faults;
}

}  // namespace dkron::checker
