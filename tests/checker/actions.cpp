// What nodes and users can do. Users send the commands that the API would make for them.
#include <algorithm>

#include "backfill.pb.h"
#include "core/state/pipelines/resume_plan.h"
#include "core/state/runs/run_outcome.h"
#include "core/state/txn.h"
#include "world.h"

namespace dkron::checker {
namespace {

using Reality = Attempt::Reality;
using state::Kind;

store::ChangeOwedCommand for_all_entries(const World& world) {
  store::ChangeOwedCommand command;
  command.set_uid(world.cluster.root_uid());
  for (const state::OwedEntry& entry : world.cluster.owed()) {
    store::OwedRange& range = *command.add_ranges();
    range.set_kind(entry.kind());
    range.set_first(entry.first());
    range.set_last(entry.last());
  }
  return command;
}

bool is_busy(const World& world) {
  return std::ranges::any_of(world.attempts, [](const Attempt& attempt) {
    return attempt.reality == Reality::Running && !attempt.part.empty();
  });
}

std::optional<store::Execution> execution_of(const World& world, const Attempt& attempt) {
  const std::uint64_t uid = world.cluster.job(attempt.job).state.uid();
  return must(state::find_message<store::Execution>(
      world.cluster.reader(), store::keys::execution(uid, attempt.group, attempt.node, 1)));
}

void dismiss(World& world) {
  store::ChangeOwedCommand command = for_all_entries(world);
  command.set_action(store::ChangeOwedCommand::DISMISS);
  world.cluster.submit(Kind::ChangeOwed, command);
  world.wishes.required_since.clear();
  world.is_dismissed = true;
}

void mark_all(World& world) {
  store::ChangeOwedCommand command = for_all_entries(world);
  command.set_action(store::ChangeOwedCommand::MARK);
  command.set_reason("done by hand");
  const bool is_root_only = world.cluster.owed().front().is_root_only();
  const std::int64_t now = world.cluster.now().unix_nanos();
  if (world.cluster.submit(Kind::MarkOwed, command).code != ErrorCode::Ok) return;
  for (const JobShape& job : world.scenario().jobs) {
    if (job.name == kRoot || (!is_root_only && job.is_required()))
      world.wishes.marked_at[job.name] = now;
  }
}

void backfill(World& world, bool includes_steps) {
  store::StartBackfillCommand command;
  command.set_name(kRoot);
  store::BackfillRequest& request = *command.mutable_request();
  model::set_time(request.mutable_from(), kTime);
  model::set_time(request.mutable_to(), kTime);
  request.set_parallel(1);
  request.set_include_dependents(includes_steps);
  if (world.cluster.submit(Kind::StartBackfill, command).code != ErrorCode::Ok) return;
  const auto parts =
      includes_steps ? world.scenario().all_parts() : world.scenario().parts_of(kRoot);
  world.require(parts);
  for (const std::string& part : parts) {
    world.repeatable_until[part] = world.cluster.now().unix_nanos();
    if (is_busy(world)) world.spare_runs[part] = 10;  // Both pipeline runs can be repaired.
  }
}

// Naming an execution is consent. A replay runs on all nodes, as the manual says.
void replay(World& world, const store::Execution& failed) {
  store::ManualRunCommand command;
  command.set_name(failed.job_name());
  command.set_repeats(model::to_execution(failed, {}).id());
  command.set_refuses_duplicate(true);
  if (failed.has_inputs()) *command.mutable_inputs() = failed.inputs();
  if (failed.has_scheduled_at()) *command.mutable_scheduled_at() = failed.scheduled_at();
  if (!world.cluster.start(Kind::ManualRun, failed.job_name(), command)) return;
  world.has_consent = true;
  // These replays only warn: that of a job without steps, and one that continues no pipeline run.
  if (world.scenario().jobs.size() == 1 || world.scenario().job(failed.job_name()).has("on_parent"))
    ++world.spare_runs[failed.job_name()];
}

void start_other_run(World& world) {
  store::ManualRunCommand command;
  command.set_name(kRoot);
  const std::int64_t id = world.cluster.now().unix_nanos();
  if (world.cluster.start(Kind::ManualRun, kRoot, command)) world.other_run = id;
}

raft::Outcome mark_step(World& world, const state::OwedEntry& entry, const std::string& job,
                        bool has_children) {
  const store::Reader& reader = world.cluster.reader();
  store::ResumePipelineCommand command;
  *command.mutable_root() = state::pipeline_root(world.cluster.root_uid(), entry.pipeline_run());
  state::ResumeRequest& request = *command.mutable_request();
  request.set_marked_step(job);
  request.set_mark_reason("done by hand");
  request.set_doubts_blocked_steps(entry.is_stale() && has_children);
  *request.mutable_marked_values() = values_of(job, "marked");
  // A user who continues below a known failure supplies what is missing.
  for (const char above : world.scenario().jobs_above(job)) {
    if (!state::is_uncertain(entry))
      (*request.mutable_marked_values())[std::string(1, above)] = "marked";
  }
  const auto run = must(state::find_pipeline(reader, command.root())).value();
  const auto plan = must(state::plan_resume(reader, run, world.cluster.now(), request));
  if (!plan.refusal.empty()) return state::refuse(ErrorCode::Conflict, plan.refusal);
  command.mutable_jobs()->Add(plan.jobs.begin(), plan.jobs.end());
  command.set_revision(run.revision());
  return world.cluster.submit(Kind::ResumePipeline, command);
}

raft::Outcome mark_time(World& world, const state::OwedEntry& entry, bool has_children) {
  store::MarkTimeCommand command;
  command.set_uid(world.cluster.root_uid());
  command.set_time(entry.last());
  command.set_reason("done by hand");
  if (has_children && !entry.is_root_only() && !entry.has_root_repeat()) {
    *command.mutable_values() = values_of(kRoot, "marked");
    command.set_doubts_steps(state::is_uncertain(entry));
  }
  return world.cluster.submit(Kind::MarkTime, command);
}

void add_results(const World& world, std::vector<Action>* actions) {
  std::map<std::string, int> counts;
  for (std::size_t index = 0; index < world.attempts.size(); ++index) {
    const Attempt& attempt = world.attempts[index];
    if (attempt.part.empty()) continue;
    const auto add = [&](const std::string& verb, std::function<void(World&)> perform) {
      const std::string name = verb + " " + attempt.part;
      const int earlier = counts[name]++;
      actions->push_back(
          {name + std::string(static_cast<std::size_t>(earlier), '+'), std::move(perform)});
    };
    const auto end = [index](Reality reality, bool is_lost) {
      return [=](World& later) {
        later.attempts[index].reality = reality;
        is_lost ? later.declare_lost(index) : later.deliver(index);
      };
    };
    if (attempt.reality == Reality::Running) {
      add("succeed", end(Reality::Succeeded, false));
      add("fail", end(Reality::Failed, false));
      add("lose-success", end(Reality::Succeeded, true));
      add("lose-failure", end(Reality::Failed, true));
      continue;
    }
    const auto row = execution_of(world, attempt);
    if (!row || row->success()) continue;
    if (row->lost()) add("report-late", [index](World& later) { later.deliver(index); });
    const bool is_latest = std::ranges::none_of(world.attempts, [&attempt](const Attempt& other) {
      return other.part == attempt.part && other.group > attempt.group;
    });
    if (is_latest && world.scenario().job(attempt.job).nodes == 1)
      add("replay", [row](World& later) { replay(later, *row); });
  }
}

void add_repairs(const World& world, std::vector<Action>* actions) {
  const auto entries = world.cluster.owed();
  if (entries.empty()) return;
  actions->push_back({"finish", [](World& later) { finish(later, false); }});
  if (state::needs_consent(entries.front()))
    actions->push_back({"finish-with-consent", [](World& later) { finish(later, true); }});
  if (!is_busy(world)) actions->push_back({"dismiss", dismiss});
  if (!is_busy(world) && world.cluster.has(Kind::MarkOwed))
    actions->push_back({"mark-all", mark_all});
  for (const JobShape& job : world.scenario().jobs) {
    if (job.name == kRoot || entries.front().pipeline_run() != 0)
      actions->push_back({"mark " + job.name, [name = job.name](World& w) { mark(w, name); }});
  }
}

}  // namespace

bool finish(World& world, bool has_consent) {
  store::ChangeOwedCommand command = for_all_entries(world);
  command.set_include_may_have_run(has_consent);
  world.has_consent |= has_consent;
  return world.cluster.submit(Kind::ChangeOwed, command).code == ErrorCode::Ok;
}

bool mark(World& world, const std::string& job) {
  const state::OwedEntry entry = world.cluster.owed().at(0);
  const bool has_children = !world.cluster.job(job).state.dependent_jobs().empty();
  if (entry.kind() == state::OwedEntry::MANUAL && entry.pipeline_run() == 0) {
    mark_all(world);
    return true;
  }
  const bool is_step = entry.pipeline_run() != 0 && !(job == kRoot && entry.has_root_repeat());
  const std::int64_t now = world.cluster.now().unix_nanos();
  const raft::Outcome outcome =
      is_step ? mark_step(world, entry, job, has_children) : mark_time(world, entry, has_children);
  if (outcome.message.contains("max_active_runs")) world.fault("mark-refused", outcome.message);
  if (outcome.code == ErrorCode::Ok) world.wishes.marked_at[job] = now;
  return outcome.code == ErrorCode::Ok;
}

void set_hold(World& world, const std::string& job, bool is_held) {
  store::HoldJobCommand command;
  command.set_name(job);
  if (is_held) {
    command.mutable_hold()->set_reason("maintenance");
    model::set_time(command.mutable_hold()->mutable_since(), world.cluster.now());
  }
  world.cluster.apply(Kind::HoldJob, command);
}

std::vector<Action> list_actions(const World& world) {
  const Scenario& scenario = world.scenario();
  std::vector<Action> actions;
  add_results(world, &actions);
  add_repairs(world, &actions);
  if (!scenario.is_manual) {
    actions.push_back({"backfill-root", [](World& later) { backfill(later, false); }});
    if (scenario.jobs.size() > 1)
      actions.push_back({"backfill", [](World& later) { backfill(later, true); }});
  }
  if (scenario.jobs.size() > 1) {
    const bool is_held = world.cluster.job("b").state.has_hold();
    actions.push_back({is_held ? "release b" : "hold b",
                       [is_held](World& later) { set_hold(later, "b", !is_held); }});
  }
  if (scenario.has_other_run && world.other_run == 0)
    actions.push_back({"run-other", start_other_run});
  add_disasters(world, &actions);
  return actions;
}

}  // namespace dkron::checker
