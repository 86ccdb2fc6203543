#include "core/runner/triggers.h"

#include <algorithm>
#include <set>

#include "core/runner/node_choice.h"
#include "core/runner/node_waits.h"
#include "core/state/commands.h"
#include "core/state/pipelines/trigger.h"
#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "lib/base/try.h"

namespace dkron::runner {
namespace {

using Action = state::Verdict::Action;

constexpr std::size_t kAdvanceWeight = 16;
// A turn that comes this soon after the previous one was waiting behind it.
constexpr Duration kNextTurnDelay = seconds(5);

// Equal for jobs whose runs exclude each other. A name cannot contain a space.
std::string lock_of(const model::Job& job) {
  if (job.concurrency.empty() || job.concurrency == "allow") return "";
  return job.concurrency_key.empty() ? job.name : "key " + job.concurrency_key;
}

// Its rule copies the progress of all steps, and may read every step that has values.
std::size_t weight_of_step(const state::Pipeline& pipeline) {
  return 1 + pipeline.graph().size() / 256 + pipeline.count(state::StepFlag::HasValues) / 16;
}

// When the work that a trigger continues was due, or else when it was started.
Instant find_due_time(const state::Trigger& trigger) {
  if (trigger.request.kind == state::RunKind::Queued || !trigger.root) return trigger.request.time;
  const Instant started_at = Instant::from_unix_nanos(trigger.root->group());
  if (!trigger.pipeline) return started_at;
  const store::PipelineRun& run = trigger.pipeline->run();
  return run.has_scheduled_at() && !run.is_backfill() ? model::get_time(run.scheduled_at())
                                                      : started_at;
}

}  // namespace

// Triggers that are read and proposed together.
struct Triggers::Round {
  Task done;
  std::uint64_t scheduler_changes = 0;
  std::size_t unanswered = 1;
  std::set<std::string> backfilled_locks{};

  void answer() {
    DK_ASSERT(unanswered > 0);
    if (--unanswered == 0) done();
  }
};

Triggers::Triggers(const Services& services, GroupIds& groups, KeyPlanner* keys,
                   std::function<bool()> awaits_reports)
    : services_(services),
      groups_(groups),
      keys_(keys),
      awaits_reports_(std::move(awaits_reports)),
      elected_at_(services.clock.wall()),
      leading_since_(services.clock.steady()),
      awake_since_(services.clock.steady()) {
  term_.begin();
}

void Triggers::start(const std::vector<store::FollowUp>& follow_ups, Task done) {
  std::vector<Pending> triggers;
  for (const store::FollowUp& follow_up : follow_ups) {
    store::FollowUp childless = follow_up;
    childless.clear_children();
    if (follow_up.children().empty()) triggers.push_back({childless});
    for (const std::string& name : follow_up.children())
      triggers.emplace_back(Pending{childless}).follow_up.add_children(name);
  }
  start_round(std::move(triggers), std::move(done));
}

void Triggers::on_change(const state::SchedulerChanged& change) {
  ++scheduler_changes_;
  if (change.state.revision() != scheduler_revision_) awake_since_ = services_.clock.steady();
  scheduler_revision_ = change.state.revision();
  if (change.state.has_pause()) return;
  wake([](const Deferred&) { return true; });
  wake_lines(lines_.list(std::nullopt));
}

void Triggers::on_change(const state::JobChanged& change) {
  if (!change.summary.is_running) wake_rivals(change.summary.name);
}

void Triggers::on_change(const state::PipelineChanged& change) {
  if (change.event != state::PipelineChanged::Event::Canceled) return;
  ++scheduler_changes_;  // A trigger that is being read must not wait for a resume either.
  wake([&change](const Deferred& one) {
    return one.follow_up.root().group() == change.group ||
           one.follow_up.queued_root().group() == change.group;
  });
  start(lines_.take_run(change.group), [] {});
}

Result<void> Triggers::read(const store::Reader& reader, Instant now, Pending* trigger) {
  if (trigger->follow_up.children().empty()) {
    trigger->weight = kAdvanceWeight;
    trigger->is_read = true;
    return {};
  }
  const std::string& name = trigger->follow_up.children(0);
  DK_ASSIGN(const auto job, state::find_job_rows(reader, name));
  if (job) {
    DK_ASSIGN(const auto asked, state::read_trigger(reader, trigger->follow_up, name, now));
    DK_ASSIGN(const auto facts,
              state::read_start_facts(reader, job->definition, job->state, asked.request));
    trigger->job = model::to_job(job->definition, job->state);
    const std::string key =
        store::keys::follow_up(trigger->follow_up.uid(), trigger->follow_up.group());
    DK_ASSIGN(const auto stored, state::read_message<store::FollowUp>(reader, key));
    trigger->is_gone = !std::ranges::contains(stored.children(), name);
    trigger->kind = asked.request.kind;
    trigger->is_behind_earlier_run = asked.request.is_behind_earlier_run;
    trigger->due_at = find_due_time(asked);
    trigger->root_uid = asked.root ? asked.root->uid() : job->definition.uid();
    trigger->verdict = state::may_start(facts, asked.request);
    if (asked.pipeline) trigger->weight = weight_of_step(*asked.pipeline);
    DK_ASSIGN(const auto step, state::preview_step(reader, asked, job->definition));
    needs::RunTraits traits = needs::traits_of(step);
    if (trigger->kind == state::RunKind::Queued) traits.time = needs::RunTraits::Time::Late;
    if (trigger->kind == state::RunKind::BackfillStep) traits.time = needs::RunTraits::Time::Past;
    trigger->needs = needs::of_run(*trigger->job, traits);
  }
  trigger->is_read = true;
  return {};
}

void Triggers::start_round(std::vector<Pending> triggers, Task done) {
  if (triggers.empty()) return done();
  const auto round = std::make_shared<Round>(Round{std::move(done), scheduler_changes_});
  const auto shared = std::make_shared<std::vector<Pending>>(std::move(triggers));
  const auto read_all = [shared = shared, &reader = services_.store.reader(),
                         now = services_.clock.wall()] {
    for (Pending& trigger : *shared) {
      if (const auto result = read(reader, now, &trigger); !result)
        log::error("runner: Cannot read dependent job",
                   {{"job", trigger.follow_up.children(0)}, {"error", result.error()}});
    }
    return shared;
  };
  const auto launch_all = [this, round](const std::shared_ptr<std::vector<Pending>>& all) {
    std::vector<StepLines::Id> moved;
    for (const Pending& trigger : *all) {
      launch(round, trigger);
      if (trigger.line && lines_.end_read(*trigger.line) && trigger.is_read)
        moved.push_back(*trigger.line);
    }
    wake_lines(moved);
    round->answer();
  };
  if (term_.read(read_all, launch_all)) return;
  log::warning("runner: Cannot start dependent jobs now: all worker threads are busy",
               {{"job", shared->front().follow_up.job_name()}});
  launch_all(shared);
}

void Triggers::launch(const std::shared_ptr<Round>& round, const Pending& trigger) {
  if (trigger.is_gone) return forget(trigger);
  if (!trigger.is_read || awaits_reports_()) return defer({trigger.follow_up});
  if (trigger.kind == state::RunKind::Queued && services_.is_outage_unrecorded())
    return defer({trigger.follow_up});
  // The rule removes the trigger of a deleted job.
  if (!trigger.job) return propose(round, trigger);
  const std::string lock = lock_of(*trigger.job);
  const bool is_backfill = trigger.kind == state::RunKind::BackfillStep;
  if (trigger.verdict.action == Action::Wait) {
    // A cancellation since the read has not found it in the line.
    if (trigger.is_behind_earlier_run && trigger.verdict.reason == store::LedgerRow::CONCURRENCY &&
        round->scheduler_changes == scheduler_changes_) {
      lines_.add({lock, trigger.job->name, trigger.follow_up.root().uid(), is_backfill},
                 trigger.follow_up);
      return poll_later();
    }
    if (trigger.verdict.reason != store::LedgerRow::PAUSED)
      return defer({trigger.follow_up, false, lock});
    // A backfill can be canceled during the pause, and the pause can have ended since the read.
    return defer(
        {trigger.follow_up, !is_backfill && round->scheduler_changes == scheduler_changes_});
  }
  if (waits_for_node(trigger)) return defer({trigger.follow_up});
  // The first step takes the lock, so the rule would refuse the others.
  if (is_backfill && trigger.verdict.starts() && !lock.empty() &&
      !round->backfilled_locks.insert(lock).second)
    return defer({trigger.follow_up, false, lock});
  const bool is_turn = trigger.follow_up.group() < 0;
  if (is_turn && keys_ != nullptr && !trigger.job->concurrency_key.empty())
    return propose_turn(round, trigger);
  propose(round, trigger);
}

// Its ticket is the negated group, and stands for its time.
void Triggers::propose_turn(const std::shared_ptr<Round>& round, const Pending& trigger) {
  DK_ASSERT(trigger.job.has_value() && trigger.follow_up.group() < 0);
  const model::Job& job = *trigger.job;
  const bool cannot_queue = job.concurrency == "forbid" && job.concurrency_scope != "node";
  const bool may_start = trigger.verdict.starts() ||
                         (cannot_queue && trigger.verdict.reason == store::LedgerRow::CONCURRENCY);
  const Instant time = may_start ? Instant::from_unix_nanos(-trigger.follow_up.group()) : Instant();
  const auto on_turn = [this, round, trigger](bool is_next, Task done) {
    if (is_next) {
      Pending turn = trigger;
      turn.on_outcome = std::move(done);
      propose(round, turn);
    } else {
      defer({trigger.follow_up, false, lock_of(*trigger.job)});
      done();
    }
    round->answer();
  };
  ++round->unanswered;
  keys_->add_turn(job.concurrency_key, {job.uid, time, cannot_queue, term_.guard(on_turn)});
}

void Triggers::forget(const Pending& trigger) {
  DK_ASSERT(trigger.is_gone && trigger.job.has_value());
  const auto waits = without_node_since_.find(trigger.job->uid);
  if (waits == without_node_since_.end()) return;
  waits->second.erase({trigger.follow_up.uid(), trigger.follow_up.group()});
  if (waits->second.empty()) without_node_since_.erase(waits);
}

bool Triggers::lacks_node(const Pending& trigger) const {
  DK_ASSERT(trigger.job.has_value());
  // A rival may have finished by the time there is a node.
  const bool may_run = trigger.verdict.action != Action::Skip ||
                       trigger.verdict.reason == store::LedgerRow::CONCURRENCY;
  return may_run && services_.nodes.select_for(*trigger.job, trigger.needs).empty();
}

// After an outage, nodes return later than the leader. Work that was due before the election waits
// for them, as a catch-up run does.
bool Triggers::expects_nodes(const Pending& trigger) const {
  return trigger.due_at < elected_at_ &&
         may_nodes_return(services_.clock.steady() - leading_since_);
}

bool Triggers::waits_for_node(const Pending& trigger) {
  const model::Job& job = *trigger.job;
  const Duration window = find_node_window(services_.index, trigger.root_uid);
  const Duration longest_wait = std::max(job.wait_for_node, window);
  if (longest_wait == Duration(0) && !without_node_since_.contains(job.uid))
    return expects_nodes(trigger) && lacks_node(trigger);
  NodeWaits& waits = without_node_since_[job.uid];
  const std::pair key{trigger.follow_up.uid(), trigger.follow_up.group()};
  const Duration now = services_.clock.steady();
  const Duration since = waits.try_emplace(key, now).first->second;
  // Turns come one at a time. If each waited in full, the job would keep falling behind.
  const bool is_turn = trigger.kind == state::RunKind::Queued;
  const auto failed = failed_turns_.find(job.uid);
  const bool has_waited_in_line =
      is_turn && failed != failed_turns_.end() && since - failed->second < kNextTurnDelay &&
      services_.clock.wall() - Instant::from_unix_nanos(-key.second) >= longest_wait;
  // Nor may a turn keep the job's next time from its outcome once that has waited in full.
  const bool delays_next_time = !job.next.is_zero() && is_turn &&
                                services_.clock.wall() - job.next >= longest_wait &&
                                !may_nodes_return(now - awake_since_);
  const bool has_no_node = lacks_node(trigger);
  const bool is_within_wait = waits.size() <= kNodeWaitsLimit && now - since < longest_wait &&
                              !has_waited_in_line && !delays_next_time;
  if (has_no_node && is_within_wait) {
    if (window > Duration(0)) services_.node_waits->note(job.uid, now);
    return true;
  }
  if (has_no_node && expects_nodes(trigger)) {
    if (waits.size() > kNodeWaitsLimit) waits.erase(key);  // The older waits keep their places.
    return true;
  }
  failed_turns_.erase(job.uid);
  if (has_no_node && is_turn) failed_turns_[job.uid] = now;
  waits.erase(key);
  if (waits.empty()) without_node_since_.erase(job.uid);
  return false;
}

raft::Command Triggers::command_for(const Pending& trigger) {
  if (trigger.follow_up.children().empty()) {
    store::AdvancePipelineCommand advance;
    advance.set_uid(trigger.follow_up.uid());
    advance.set_number(trigger.follow_up.group());
    model::set_time(advance.mutable_now(), services_.clock.wall());
    return state::make_command(state::Kind::AdvancePipeline, advance);
  }
  store::DependentRunCommand command;
  command.set_name(trigger.follow_up.children(0));
  command.set_parent_uid(trigger.follow_up.uid());
  command.set_parent_group(trigger.follow_up.group());
  const bool is_turn = trigger.kind == state::RunKind::Queued;
  command.set_group(is_turn ? groups_.next_for(trigger.follow_up.uid()) : groups_.next());
  if (trigger.job)
    add_nodes(services_.nodes, services_.random, *trigger.job, trigger.needs, &command);
  model::set_time(command.mutable_now(), services_.clock.wall());
  return state::make_command(state::Kind::DependentRun, command);
}

void Triggers::propose(const std::shared_ptr<Round>& round, const Pending& trigger) {
  ++round->unanswered;
  ready_.emplace_back(round, trigger);
  propose_ready();
}

void Triggers::propose_ready() {
  // A proposal can fail at once, and its callback then calls this again.
  if (std::exchange(is_proposing_, true)) return;
  for (; !ready_.empty() && proposed_weight_ < kProposedWeightLimit; ready_.pop_front()) {
    const Pending& trigger = ready_.front().second;
    proposed_weight_ += trigger.weight;
    const auto on_outcome = [this, round = ready_.front().first, follow_up = trigger.follow_up,
                             weight = trigger.weight,
                             lock = trigger.job ? lock_of(*trigger.job) : "",
                             then = trigger.on_outcome](const auto& outcomes) {
      proposed_weight_ -= weight;
      // Unavailable: an obstacle or a drain was committed first.
      if (!outcomes || outcomes->front().code == ErrorCode::Unavailable) {
        defer({follow_up, false, lock});
      } else {
        wake_rivals(lock);
      }
      if (then) then();
      round->answer();
      propose_ready();
    };
    term_.propose({command_for(trigger)}, on_outcome);
  }
  is_proposing_ = false;
}

void Triggers::defer(Deferred trigger) {
  DK_ASSERT(trigger.follow_up.children_size() <= 1);
  if (!trigger.lock.empty()) ++locks_[trigger.lock];
  const bool is_polled = !trigger.awaits_resume;
  deferred_.push_back(std::move(trigger));
  if (is_polled) poll_later();
}

void Triggers::poll_later() {
  if (std::exchange(is_polling_, true)) return;
  term_.after(kPollInterval, [this] {
    is_polling_ = false;
    wake([](const Deferred& deferred) { return !deferred.awaits_resume; });
    wake_lines(lines_.list(std::nullopt));
    if (!lines_.empty()) poll_later();
  });
}

void Triggers::wake_lines(const std::vector<StepLines::Id>& ids) {
  std::vector<Pending> woken;
  for (const StepLines::Id& id : ids) {
    if (auto first = lines_.begin_read(id))
      woken.push_back({.follow_up = std::move(*first), .line = id});
  }
  start_round(std::move(woken), [] {});
}

void Triggers::wake(const std::function<bool(const Deferred&)>& matches) {
  std::vector<Pending> woken;
  for (auto next = deferred_.begin(); next != deferred_.end();) {
    if (!matches(*next)) {
      ++next;
      continue;
    }
    if (!next->lock.empty() && --locks_.at(next->lock) == 0) locks_.erase(next->lock);
    woken.push_back({std::move(next->follow_up)});
    next = deferred_.erase(next);
  }
  start_round(std::move(woken), [] {});
}

// Turns start one after another, so only the oldest is read again. Its ticket is the negated group.
void Triggers::wake_rivals(const std::string& lock) {
  if (!lines_.empty()) wake_lines(lines_.list(lock));
  if (!locks_.contains(lock)) return;
  std::int64_t first_turn = INT64_MIN;
  for (const Deferred& one : deferred_) {
    if (one.lock == lock && one.follow_up.group() < 0)
      first_turn = std::max(first_turn, one.follow_up.group());
  }
  wake(
      [&](const Deferred& one) { return one.lock == lock && one.follow_up.group() >= first_turn; });
}

}  // namespace dkron::runner
