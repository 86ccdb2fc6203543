#include "core/runner/runner.h"

#include <algorithm>
#include <utility>

#include "core/runner/node_choice.h"
#include "core/runner/report.h"
#include "core/state/commands.h"
#include "core/state/pools/waiting.h"
#include "domain/model/rows.h"
#include "domain/model/run_limit.h"
#include "domain/model/twin_messages.h"
#include "lib/base/log.h"

namespace dkron::runner {

using model::get_time;
using model::set_time;

namespace {

// `Command` has the fields of the key.
template <class Command>
Command about(const TimeLimits::Key& run) {
  Command command;
  command.set_uid(std::get<0>(run));
  command.set_group(std::get<1>(run));
  command.set_node(std::get<2>(run));
  return command;
}

raft::Command cancel(const TimeLimits::Key& run, Duration length, Instant now) {
  auto command = about<store::CancelRunsCommand>(run);
  command.set_by(model::name_run_limit(length));
  model::set_time(command.mutable_now(), now);
  return state::make_command(state::Kind::CancelRuns, command);
}

raft::Command tell_too_long(const TimeLimits::Key& run, Duration, Instant) {
  return state::make_command(state::Kind::TooLong, about<store::TooLongCommand>(run));
}

}  // namespace

Runner::Runner(Services services, GroupIds& groups)
    : services_(std::move(services)),
      groups_(groups),
      allowed_times_(services_, &model::Job::max_run_time, cancel),
      expected_times_(services_, &model::Job::too_long_after, tell_too_long),
      retry_timer_(services_.loop.make_timer()),
      follow_up_timer_(services_.loop.make_timer()) {}

void Runner::start() {
  running_ = true;
  slots_ = std::make_unique<SlotQueue>(
      services_, [this] { return services_.clock.steady() < reports_awaited_until_; });
}

std::map<std::string, state::PoolUsage> Runner::pool_usage() const {
  if (!running_) return {};
  return slots_->usage();
}

struct Runner::TakeOver {
  std::uint64_t term = 0;
  state::OpenWork work;
  std::size_t next = 0;  // Of its groups.
  OnTakenOver done;
};

void Runner::take_over(state::OpenWork work, OnTakenOver done) {
  on_change(state::SchedulerChanged{work.scheduler});
  for (const store::DeletedRun& run : work.deleted_runs.list()) dispatch(run);
  if (running_) slots_->load(work);
  auto take_over = std::make_shared<TakeOver>();
  take_over->term = term_;
  take_over->work = std::move(work);
  take_over->done = std::move(done);
  take_over_page(take_over);
}

namespace {

using Jobs = std::vector<std::shared_ptr<const model::Job>>;

// One for each group; null where the job is gone.
Result<Jobs> read_jobs(const store::Reader& reader, const std::vector<std::uint64_t>& uids) {
  Jobs jobs;
  for (const std::uint64_t uid : uids) {
    auto job = state::find_job(reader, uid);
    if (!job) return fail(job.error());
    jobs.push_back(*job ? std::make_shared<const model::Job>(std::move(**job)) : nullptr);
  }
  return jobs;
}

}  // namespace

void Runner::take_over_page(const std::shared_ptr<TakeOver>& take_over) {
  const auto& groups = take_over->work.groups;
  const std::size_t first = take_over->next;
  if (take_over->term != term_ || first == groups.size()) {
    if (take_over->term == term_)
      for (const store::FollowUp& f : take_over->work.follow_ups) start_children(f);
    if (take_over->term == term_ && running_) slots_->open();
    take_over->done({});
    return;
  }
  take_over->next = std::min(groups.size(), first + kPageRuns);
  std::vector<std::uint64_t> uids;
  for (std::size_t i = first; i < take_over->next; ++i) uids.push_back(groups[i].uid());
  const bool accepted =
      services_.workers.try_post([this, take_over, first, uids, reader = &services_.store.reader(),
                                  post = services_.loop.poster()] {
        post([this, take_over, first, jobs = read_jobs(*reader, uids)] {
          if (!jobs) {
            take_over->done(fail(jobs.error()));
            return;
          }
          for (std::size_t i = 0; take_over->term == term_ && i < jobs->size(); ++i) {
            if ((*jobs)[i] != nullptr) reopen(take_over->work.groups[first + i], (*jobs)[i]);
          }
          take_over_page(take_over);
        });
      });
  if (!accepted) take_over->done(fail(ErrorCode::Overloaded, "all worker threads are busy"));
}

void Runner::reopen(const store::OpenGroup& group, const std::shared_ptr<const model::Job>& job) {
  if (!running_) return;
  for (const state::AttemptWaiting& attempt : state::waiting_attempts(job, group))
    slots_->load(attempt);
  for (int index = 0; index < group.targets_size(); ++index) {
    const store::Target& target = group.targets(index);
    if (target.phase() == store::Target::OPEN) {
      dispatch(state::attempt_of(job, group, index, model::get_inputs(group)));
      if (!target.canceled_by().empty()) {
        on_change(state::CancelOrdered{group.uid(), job->name, group.group(), target.node(),
                                       target.attempt(), target.canceled_by()});
      }
    } else if (target.phase() == store::Target::RETRY_PENDING) {
      on_change(state::RetryScheduled{group.uid(), group.group(), target.node(),
                                      target.attempt() + 1, get_time(target.retry_at()),
                                      Duration(target.retry_pause_ns()),
                                      job->retry_node == "other"});
    }
    if (target.phase() == store::Target::RETRY_PENDING ||
        (target.phase() == store::Target::WAITING && target.has_admitted_at()))
      begin_limits(*job, {group.uid(), group.group(), target.node()},
                   state::admission_time(group, target));
  }
}

void Runner::stop() {
  running_ = false;
  slots_.reset();
  ++term_;
  retry_timer_->cancel();
  follow_up_timer_->cancel();
  delayed_follow_ups_.clear();
  paused_turns_.clear();
  without_node_since_.clear();
  retries_.clear();
  allowed_times_.clear();
  expected_times_.clear();
}

void Runner::on_change(const state::AttemptOpened& change) {
  update_slots(change);
  if (running_) dispatch(change);
}

void Runner::dispatch(const state::AttemptOpened& attempt) {
  services_.nodes.dispatch(attempt);
  begin_limits(*attempt.job, {attempt.job->uid, attempt.group, attempt.node}, attempt.admitted_at);
}

void Runner::on_change(const state::AttemptWaiting& change) {
  update_slots(change);
  const store::Target& target = change.run->targets(change.index);
  if (running_ && target.has_admitted_at())
    begin_limits(*change.job, {change.job->uid, change.run->group(), target.node()},
                 get_time(target.admitted_at()));
}

void Runner::on_change(const state::WaitEnded& change) {
  update_slots(change);
  allowed_times_.end({change.uid, change.group, change.node});
  expected_times_.end({change.uid, change.group, change.node});
}

void Runner::begin_limits(const model::Job& job, const TimeLimits::Key& run, Instant since) {
  allowed_times_.begin(job, run, since);
  expected_times_.begin(job, run, since);
}

void Runner::on_change(const state::AttemptFinished& change) {
  update_slots(change);
  allowed_times_.end(change);
  expected_times_.end(change);
}

void Runner::on_change(const state::AttemptMoved& change) {
  update_slots(change);
  allowed_times_.end({change.uid, change.group, change.node});
  expected_times_.end({change.uid, change.group, change.node});
}

// The attempt is followed to its end like any other. It is dispatched without an executor, so a
// node that never received the real dispatch fails it instead of starting anything.
void Runner::dispatch(const store::DeletedRun& run) {
  if (!running_) return;
  auto job = std::make_shared<model::Job>();
  job->uid = run.uid();
  job->name = run.job_name();
  services_.nodes.dispatch(
      {std::move(job), run.group(), run.node(), run.attempt(), 0, Instant(), run.journal()});
}

void Runner::on_change(const state::DeletedRunChanged& change) {
  update_slots(change);
  if (change.is_open) dispatch(change.run);
}

void Runner::on_change(const state::CancelOrdered& change) {
  if (running_ && !slots_->is_waiting({change.uid, change.group, change.node}))
    services_.nodes.cancel(change);
  update_slots(change);
}

void Runner::on_change(const state::RetryScheduled& change) {
  if (!running_) return;
  // `due` is of a wall clock that may have been stepped since.
  const Duration pause =
      std::clamp<Duration>(change.due - services_.clock.wall(), Duration(0), change.pause);
  retries_.emplace(services_.clock.steady() + pause,
                   Retry{change.uid, change.group, change.node, change.attempt, change.elsewhere});
  arm_retries();
}

bool Runner::is_held() const {
  return pauses_.pause().holds_all() || services_.clock.steady() < reports_awaited_until_;
}

void Runner::arm_retries() {
  if (retries_.empty() || pauses_.pause().holds_all()) return;
  const Duration delay = retries_.begin()->first - services_.clock.steady();
  retry_timer_->start(std::max(delay, Duration(0)), [this] { propose_due_retries(); });
}

void Runner::propose_due_retries() {
  const Duration now = services_.clock.steady();
  while (!retries_.empty() && retries_.begin()->first <= now) {
    const Retry retry = std::move(retries_.begin()->second);
    retries_.erase(retries_.begin());
    propose_retry(retry);
  }
  arm_retries();
}

// On the node of the attempt before; when that is gone or drained, or the job wants it so, on
// another one that matches the job's tags.
void Runner::propose_retry(const Retry& retry) {
  const Nodes& nodes = services_.nodes;
  if (!retry.elsewhere && nodes.is_alive(retry.node) && !nodes.is_drained(retry.node))
    return propose_retry(retry, {});
  const bool accepted = services_.workers.try_post(
      [this, retry, reader = &services_.store.reader(), post = services_.loop.poster()] {
        auto job = state::find_job(*reader, retry.uid);
        if (!job) return post([this, retry] { propose_retry_later(retry); });
        post([this, retry, job = std::move(*job)] {
          // Without its job the retry is refused, whatever is proposed.
          propose_retry(retry, job ? other_nodes(services_.nodes, services_.random, *job)
                                   : std::vector<state::RunTarget>());
        });
      });
  if (!accepted) propose_retry_later(retry);
}

store::RetryCommand Runner::retry_command(const Retry& retry,
                                          const std::vector<state::RunTarget>& others) const {
  store::RetryCommand command;
  command.set_uid(retry.uid);
  command.set_group(retry.group);
  command.set_node(retry.node);
  command.set_attempt(retry.attempt);
  command.set_journal(services_.nodes.journal_of(retry.node));
  state::add_others(&command, others);
  command.set_has_limited_node(services_.nodes.limit_of(retry.node) != 0 ||
                               has_limited_node(services_.nodes, command.others()));
  set_time(command.mutable_now(), services_.clock.wall());
  return command;
}

void Runner::move(const state::AttemptOpened& attempt, Task stays) {
  const std::vector<state::RunTarget> others =
      other_nodes(services_.nodes, services_.random, *attempt.job);
  if (!running_ || is_held() || others.empty()) return stays();
  auto command =
      retry_command({attempt.job->uid, attempt.group, attempt.node, attempt.attempt}, others);
  command.set_is_move(true);
  services_.propose(
      {state::make_command(state::Kind::Retry, command)},
      [stays = std::move(stays)](const Result<std::vector<raft::Outcome>>& outcomes) {
        const ErrorCode code = outcomes ? outcomes->front().code : outcomes.error().code;
        if (code != ErrorCode::Ok && code != ErrorCode::OutcomeUnknown) stays();
      },
      false);
}

void Runner::propose_retry(const Retry& retry, const std::vector<state::RunTarget>& others) {
  if (!running_ || is_held()) return propose_retry_later(retry);
  const store::RetryCommand command = retry_command(retry, others);
  services_.propose(
      {state::make_command(state::Kind::Retry, command)},
      [this, retry](const Result<std::vector<raft::Outcome>>& outcomes) {
        if (!outcomes || outcomes->front().code == ErrorCode::Unavailable)
          return propose_retry_later(retry);
        if (outcomes->front().code == ErrorCode::Ok) services_.counters.retries.add();
      },
      false);
}

void Runner::propose_retry_later(const Retry& retry) {
  if (!running_) return;
  retries_.emplace(services_.clock.steady() + kAgain, retry);
  arm_retries();
}

void Runner::on_change(const state::FollowUpOpened& change) {
  if (running_) start_children(change.follow_up);
}

void Runner::on_change(const state::SchedulerChanged& change) {
  update_slots(change);
  if (change.state.revision() < pauses_.revision()) return;  // One entry can have several.
  pauses_ = change.state;
  if (pauses_.has_pause()) return;
  arm_retries();
  for (const store::FollowUp& turn : std::exchange(paused_turns_, {})) start_children(turn);
}

void Runner::start_children(const store::FollowUp& follow_up) {
  const bool accepted = services_.workers.try_post([this, follow_up,
                                                    reader = &services_.store.reader(),
                                                    post = services_.loop.poster()] {
    std::map<std::string, std::optional<model::Job>> children;
    for (const std::string& name : follow_up.children()) {
      auto job = state::find_job(*reader, name);
      if (job) {
        children.emplace(name, std::move(*job));
      } else {
        log::error("runner: Cannot read dependent job", {{"job", name}, {"error", job.error()}});
      }
    }
    post([this, follow_up, children = std::move(children)] {
      for (const std::string& name : follow_up.children()) {
        if (children.contains(name)) {
          propose_child(follow_up, name, children.at(name));
        } else {
          start_child_later(follow_up, name);
        }
      }
    });
  });
  if (accepted) return;
  log::warning("runner: Cannot start dependent jobs now: all worker threads are busy",
               {{"job", follow_up.job_name()}});
  start_children_later(follow_up);
}

void Runner::start_children_later(const store::FollowUp& follow_up) {
  delayed_follow_ups_.push_back(follow_up);
  if (delayed_follow_ups_.size() > 1) return;
  follow_up_timer_->start(kAgain, [this] {
    for (const store::FollowUp& delayed : std::exchange(delayed_follow_ups_, {})) {
      start_children(delayed);
    }
  });
}

void Runner::start_child_later(store::FollowUp follow_up, const std::string& name) {
  if (!running_) return;
  follow_up.clear_children();
  follow_up.add_children(name);
  start_children_later(follow_up);
}

bool Runner::waits_for_node(const store::FollowUp& follow_up, const model::Job& child) {
  if (child.wait_for_node == Duration(0) && !without_node_since_.contains(child.uid)) return false;
  NodeWaits& waits = without_node_since_[child.uid];
  const std::pair key{follow_up.uid(), follow_up.group()};
  const Duration now = services_.clock.steady();
  const Duration since = waits.try_emplace(key, now).first->second;
  if (waits.size() <= kNodeWaitsLimit && now - since < child.wait_for_node && !child.disabled &&
      child.held_since.is_zero() && services_.nodes.select(child, child.tags).empty())
    return true;
  waits.erase(key);
  if (waits.empty()) without_node_since_.erase(child.uid);
  return false;
}

// A child that is gone gets no nodes, and is struck off the list like one that may not run.
void Runner::propose_child(const store::FollowUp& follow_up, const std::string& name,
                           const std::optional<model::Job>& child) {
  if (!running_) return;
  const bool is_scheduled = follow_up.has_queued_instant() && name == follow_up.job_name();
  if (pauses_.has_pause() && (is_scheduled || pauses_.pause().holds_all())) {
    store::FollowUp& turn = paused_turns_.emplace_back(follow_up);
    turn.clear_children();
    turn.add_children(name);
    return;
  }
  if (is_held() || (child && waits_for_node(follow_up, *child)))
    return start_child_later(follow_up, name);
  store::DependentRunCommand command;
  command.set_name(name);
  command.set_parent_uid(follow_up.uid());
  command.set_parent_group(follow_up.group());
  command.set_group(groups_.next());
  if (child) add_nodes(services_.nodes, services_.random, *child, &command);
  set_time(command.mutable_now(), services_.clock.wall());
  services_.propose(
      {state::make_command(state::Kind::DependentRun, command)},
      [this, follow_up, name](const Result<std::vector<raft::Outcome>>& outcomes) {
        // Unavailable: a pause or a drain was committed first.
        if (!outcomes || outcomes->front().code == ErrorCode::Unavailable)
          start_child_later(follow_up, name);
      },
      false);
}

}  // namespace dkron::runner
