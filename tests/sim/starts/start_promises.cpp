#include "starts/start_promises.h"

#include <algorithm>

#include "backfill.pb.h"
#include "core/state/commands.h"
#include "core/state/features.h"
#include "core/state/pipelines/pipeline_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "owed.pb.h"

namespace dkron::sim {

StartPromises::StartPromises(const SimTime& time, const store::Reader& reader)
    : time_(time), scene_{reader} {
  promises_["hold"] = make_hold_promise(scene_);
  promises_["order"] = make_order_promise(scene_);
  promises_["backlog-order"] = make_backlog_order_promise(scene_);
  promises_["deadline"] = make_deadline_promise(scene_);
  promises_["needs"] = make_needs_promise(scene_);
  promises_["exclusion"] = make_exclusion_promise(scene_);
  promises_["deletion"] = make_deletion_promise(scene_);
  promises_["due-preview"] = make_due_preview_promise(scene_);
  promises_["resume-preview"] = make_resume_preview_promise(scene_);
  auto values = std::make_unique<ValuesPromise>(scene_);
  values_ = values.get();
  promises_["values"] = std::move(values);
}

void StartPromises::check_only(const std::string& name) {
  if (!promises_.contains(name)) {
    std::string names;
    for (const auto& [known, promise] : promises_) names += " " + known;
    fail_simulation("there is no promise " + name + "; use one of" + names);
  }
  std::erase_if(promises_, [&name](const auto& promise) { return promise.first != name; });
  if (name != "values") values_ = nullptr;
}

void StartPromises::before_entry(const Entry& entry, std::uint64_t cluster_version) {
  is_active_ = cluster_version == state::kMaxClusterVersion;
  scene_.index = entry.index;
  scene_.elapsed = time_.now();
  if (!entry.commands.empty() && !requests_.contains(entry.commands.front().request_id))
    report(&Promise::before_entry, entry.commands.front());
}

void StartPromises::after_entry(const Entry& entry, const state::Changes& changes) {
  const auto is_restore = [](const state::Change& change) {
    return std::holds_alternative<state::StateReplaced>(change);
  };
  if (std::ranges::any_of(changes, is_restore)) return report_restore();
  read_changes(changes);
  report(&Promise::on_changes, changes);
  for (const std::uint64_t uid : edited_) report(&Promise::on_edit, uid);
  for (std::size_t i = 0; i < entry.commands.size(); ++i)
    read_command(entry.commands[i], entry.outcomes[i]);
  for (const std::uint64_t uid : edited_) report(&Promise::on_edit, uid);
}

void StartPromises::on_new_leader() {
  report(&Promise::on_new_leader);
}

void StartPromises::on_process(const ProcessValues& process) {
  if (values_ != nullptr) values_->on_process(process);
}

void StartPromises::report_restore() {
  waiting_.clear();
  follow_ups_.clear();
  const state::OpenWork work = must(state::list_open_work(scene_.reader));
  for (const store::FollowUp& row : work.follow_ups)
    follow_ups_[{row.uid(), row.group()}] = {row, position_};
  report(&Promise::on_restore);
}

void StartPromises::read_changes(const state::Changes& changes) {
  runs_.clear();
  edited_.clear();
  for (const state::Change& change : changes) {
    if (const auto* opened = std::get_if<state::AttemptOpened>(&change)) {
      if (!opened->is_first_order) continue;
      RunChanges& run = runs_[opened->group];
      if (run.job == nullptr) run.job = opened->job;
      run.started_on.emplace(opened->node, opened->job);
    } else if (const auto* waiting = std::get_if<state::AttemptWaiting>(&change)) {
      RunChanges& run = runs_[waiting->run->group()];
      if (run.job == nullptr) run.job = waiting->job;
      run.waits = true;
    } else if (const auto* next = std::get_if<state::FollowUpOpened>(&change)) {
      follow_ups_[{next->follow_up.uid(), next->follow_up.group()}] = {next->follow_up, position_};
    } else if (const auto* changed = std::get_if<state::JobChanged>(&change)) {
      if (changed->definition_changed) edited_.insert(changed->summary.uid);
    }
  }
}

void StartPromises::read_command(const raft::Command& command, const raft::Outcome& outcome) {
  if (outcome.code != ErrorCode::Ok) return;
  // A repeated request has the outcome of the first one, and no effect.
  if (command.request_id != 0 && !requests_.insert(command.request_id).second) return;
  ++position_;
  report(&Promise::on_command, command);
  const auto kind = static_cast<state::Kind>(command.kind);
  if (kind == state::Kind::EndWait) {
    report_end_of_wait(decode<store::EndWaitCommand>(command.payload));
  } else if (kind == state::Kind::SetNext) {
    report(&Promise::on_edit, decode<store::SetNextCommand>(command.payload).uid());
  } else if (auto trigger = read_trigger(command, outcome)) {
    report_trigger(std::move(*trigger));
  }
}

std::optional<Trigger> StartPromises::read_trigger(const raft::Command& command,
                                                   const raft::Outcome& outcome) const {
  // For a command without a time, the group ID serves: it is never earlier than the leader's clock.
  const auto make_trigger = [this](Trigger::Cause cause, std::int64_t group) {
    return Trigger{.cause = cause,
                   .group = group,
                   .now = Instant::from_unix_nanos(group),
                   .position = position_,
                   .triggered_at = position_};
  };
  switch (static_cast<state::Kind>(command.kind)) {
    case state::Kind::Launch: {
      const auto launch = decode<store::LaunchCommand>(command.payload);
      Trigger trigger = make_trigger(Trigger::Cause::Schedule, launch.group());
      trigger.uid = launch.uid();
      trigger.now = model::get_time(launch.now());
      trigger.scheduled_at = model::get_time(launch.instant());
      trigger.reason = decode<store::LaunchAnswer>(outcome.payload).reason();
      return trigger;
    }
    case state::Kind::DependentRun: {
      auto trigger = read_dependent_run(decode<store::DependentRunCommand>(command.payload));
      if (trigger) trigger->reason = decode<store::LaunchAnswer>(outcome.payload).reason();
      return trigger;
    }
    case state::Kind::ManualRun: {
      const auto run = decode<store::ManualRunCommand>(command.payload);
      Trigger trigger = make_trigger(Trigger::Cause::Manual, run.group());
      trigger.now = model::get_time(run.now());
      return trigger;
    }
    case state::Kind::BackfillRun:
      return make_trigger(Trigger::Cause::Backfill,
                          decode<store::BackfillRunCommand>(command.payload).group());
    case state::Kind::FinishOwed:
      return make_trigger(Trigger::Cause::Backfill,
                          decode<store::FinishOwedCommand>(command.payload).group());
    default: return std::nullopt;
  }
}

std::optional<Trigger> StartPromises::read_dependent_run(
    const store::DependentRunCommand& command) const {
  const auto job = must(state::find_job_definition(scene_.reader, command.name()));
  const auto found = follow_ups_.find({command.parent_uid(), command.parent_group()});
  if (!job || found == follow_ups_.end()) return std::nullopt;
  const store::FollowUp& row = found->second.row;
  const bool was_queued = row.job_name() == command.name();
  Trigger trigger{.cause = row.uid() == 0 ? Trigger::Cause::Resume : Trigger::Cause::Parent,
                  .uid = job->uid,
                  .group = command.group(),
                  .now = model::get_time(command.now()),
                  .root = was_queued ? row.queued_root() : row.root(),
                  .was_queued = was_queued,
                  .position = position_,
                  .triggered_at = found->second.opened_at};
  const auto pipeline = must(state::find_pipeline(scene_.reader, trigger.root));
  if (pipeline && pipeline->resumes() > 0 && !was_queued && !row.has_parent())
    trigger.cause = Trigger::Cause::Resume;
  if (pipeline && pipeline->is_backfill()) trigger.cause = Trigger::Cause::Backfill;
  if (was_queued && row.has_queued_instant()) {
    trigger.cause = Trigger::Cause::Schedule;
    trigger.scheduled_at = model::get_time(row.queued_instant());
  }
  return trigger;
}

void StartPromises::report_trigger(Trigger trigger) {
  const auto run = runs_.find(trigger.group);
  if (run == runs_.end()) return report(&Promise::on_trigger, trigger);
  trigger.launched_job = run->second.job;
  trigger.uid = trigger.launched_job->uid;
  report(&Promise::on_trigger, trigger);
  if (run->second.waits) {
    waiting_.emplace(RunId{trigger.uid, trigger.group}, trigger);
  } else {
    report(&Promise::on_start, RunStart{trigger, *trigger.launched_job, trigger.now, false});
  }
}

void StartPromises::report_end_of_wait(const store::EndWaitCommand& command) {
  const auto waiting = waiting_.find({command.uid(), command.group()});
  const auto run = runs_.find(command.group());
  if (waiting == waiting_.end() || run == runs_.end()) return;
  const auto started = run->second.started_on.find(command.chosen_node());
  if (started == run->second.started_on.end()) return;
  report(&Promise::on_start,
         RunStart{waiting->second, *started->second, model::get_time(command.now()), true});
  waiting_.erase(waiting);
}

}  // namespace dkron::sim
