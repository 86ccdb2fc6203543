#include "core/runner/backfiller.h"

#include <tuple>
#include <utility>
#include <vector>

#include "core/runner/backfill_gap.h"
#include "core/runner/node_choice.h"
#include "core/state/backfill/backfill_rows.h"
#include "core/state/commands.h"
#include "core/state/needs/judge.h"
#include "core/state/pipelines/pipeline.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/log.h"
#include "lib/base/try.h"

namespace dkron::runner {

struct Backfiller::Next {
  bool has_pending = false;
  model::Job job{};
  store::Backfill backfill{};
  std::vector<Instant> times{};              // Those that may start now.
  std::vector<state::NeedStatuses> needs{};  // For each of them, if the job has any.

  // Ends the times before the first one that has to wait for its needs.
  Result<void> add_needs(const store::Reader& reader, const TimeZone& zone, Instant now) {
    const store::JobDefinition definition = model::to_definition(job);
    for (const Instant time : times) {
      DK_ASSIGN(auto statuses, state::judge_needs(reader, definition, time, &zone));
      if (state::weigh_needs(statuses, backfill, now).state == state::NeedsState::Unmet) break;
      needs.push_back(std::move(statuses));
    }
    times.resize(needs.size());
    return {};
  }
};

Backfiller::Backfiller(const Services& services, GroupIds& groups, WatchPace pace)
    : services_(services),
      groups_(groups),
      poll_interval_(pace.is_virtual ? kVirtualPollInterval : kPollInterval) {
  term_.begin();
  find_backfills();
}

// Repeats until one attempt has succeeded.
void Backfiller::find_backfills() {
  term_.after(seconds(1), [this] { find_backfills(); });
  const auto read = [&reader = services_.store.reader()] {
    return state::list_running_backfills(reader);
  };
  const auto then = [this](const auto& running) {
    if (!running)
      return log::error("backfill: Cannot read backfills", {{"error", running.error()}});
    term_.cancel_alarm();
    for (const store::Backfill& backfill : *running)
      on_change(state::BackfillChanged{backfill.uid(), true});
  };
  std::ignore = term_.read(read, then);
}

// Only a step removes a backfill, so that at most one step is in progress for each job.
void Backfiller::on_change(const state::BackfillChanged& change) {
  if (change.has_pending && active_.try_emplace(change.uid).second && active_.size() == 1)
    poll_alarm_.after(poll_interval_, [this] { poll(); });
  step(change.uid);
}

void Backfiller::poll() {
  for (const auto& [uid, progress] : active_) step(uid);
  if (!active_.empty()) poll_alarm_.after(poll_interval_, [this] { poll(); });
}

void Backfiller::step(std::uint64_t uid) {
  const auto found = active_.find(uid);
  if (found == active_.end()) return;
  Progress& progress = found->second;
  progress.has_changed = progress.is_stepping;
  if (progress.is_stepping) return;
  progress.is_stepping = term_.read(
      [uid, &store = services_.store, zone = services_.server_zone, now = services_.clock.wall()] {
        return read_next(*store.snapshot(), uid, zone, now);
      },
      [this, uid](const Result<Next>& next) { propose(uid, next); });
}

Result<Backfiller::Next> Backfiller::read_next(const store::Reader& reader, std::uint64_t uid,
                                               const TimeZone& zone, Instant now) {
  DK_ASSIGN(auto job, state::find_job(reader, uid));
  DK_ASSIGN(auto backfill, state::find_backfill(reader, uid));
  if (!job || !backfill || !state::has_pending(*backfill)) return Next{};
  Next next{true, std::move(*job), std::move(*backfill)};
  const bool may_overlap = next.job.concurrency.empty() || next.job.concurrency == "allow";
  const std::uint32_t parallel = may_overlap ? next.backfill.request().parallel() : 1;
  const std::uint32_t running = state::running_of(next.backfill);
  if (running >= parallel) return next;
  DK_ASSIGN(const auto obstacle, find_backfill_obstacle(reader, next.job, zone, now));
  if (!obstacle.awaited.empty()) return next;
  DK_ASSIGN(const auto times, state::read_backfill_times(reader, uid));
  for (std::size_t i = next.backfill.launched();
       i < times.size() && running + next.times.size() < parallel; ++i)
    next.times.push_back(times[i]);
  if (!next.job.needs.empty()) DK_TRY(next.add_needs(reader, zone, now));
  if (next.times.empty() || next.backfill.request().from_step().empty()) return next;
  // Each time copies the other steps from its earlier run, which must have finished.
  DK_ASSIGN(const auto earlier, state::find_pipeline_at(reader, uid, next.times.front()));
  next.times.resize(earlier && state::is_running(*earlier) ? 0 : 1);
  return next;
}

void Backfiller::propose(std::uint64_t uid, const Result<Next>& next) {
  const auto found = active_.find(uid);
  if (found == active_.end()) return;
  if (!next) {
    log::error("backfill: Cannot read the next time", {{"error", next.error()}});
    return end_step(uid);
  }
  if (!next->has_pending && !found->second.has_changed) {
    active_.erase(found);
    return;
  }
  std::vector<raft::Command> commands;
  std::size_t runs = 0;
  const needs::Needs needs = needs::of_run(next->job, {needs::RunTraits::Time::Past});
  for (const Instant time : next->times) {
    if (services_.nodes.waiting() + proposed_runs_ + runs >= kWaitingRunsLimit) break;
    const auto targets = services_.nodes.select_for(next->job, needs);
    if (targets.empty() && next->backfill.request().from_step().empty()) break;
    store::BackfillRunCommand command;
    command.set_uid(uid);
    command.set_id(next->backfill.id());
    command.set_position(next->backfill.launched() + static_cast<std::uint32_t>(commands.size()));
    model::set_time(command.mutable_scheduled_at(), time);
    command.set_group(groups_.next_for(uid));
    state::add_targets(&command, targets);
    command.set_has_limited_node(has_limited_node(services_.nodes, command.targets()));
    if (!next->needs.empty()) {
      command.set_job_revision(next->job.revision);
      *command.mutable_needs() = next->needs[commands.size()];
    }
    commands.push_back(state::make_command(state::Kind::BackfillRun, command));
    runs += targets.size();
  }
  if (commands.empty()) return end_step(uid);
  proposed_runs_ += runs;
  term_.propose(std::move(commands), [this, uid, runs](const auto&) {
    proposed_runs_ -= runs;
    end_step(uid);
  });
}

void Backfiller::end_step(std::uint64_t uid) {
  const auto found = active_.find(uid);
  if (found == active_.end()) return;
  found->second.is_stepping = false;
  if (found->second.has_changed) step(uid);
}

}  // namespace dkron::runner
