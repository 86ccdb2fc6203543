#include "core/runner/runner.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/runner/node_choice.h"
#include "core/runner/node_waits.h"
#include "core/runner/report.h"
#include "core/state/commands.h"
#include "core/state/runs/open_run.h"
#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "domain/model/run_limit.h"
#include "domain/model/twin_messages.h"
#include "lib/base/assert.h"
#include "lib/base/try.h"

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

Runner::Runner(Services services, GroupIds& groups, KeyPlanner* keys)
    : services_(std::move(services)),
      groups_(groups),
      keys_(keys),
      allowed_times_(services_, term_, &model::Job::max_run_time, cancel),
      expected_times_(services_, term_, &model::Job::too_long_after, tell_too_long) {}

void Runner::start() {
  DK_ASSERT(!term_.is_active());
  term_.begin();
  slots_ = std::make_unique<SlotQueue>(services_, [this] { return awaits_reports(); });
  triggers_ =
      std::make_unique<Triggers>(services_, groups_, keys_, [this] { return awaits_reports(); });
  needs_ = std::make_unique<NeedsWatch>(services_, [this] { return awaits_reports(); });
}

std::map<std::string, state::PoolUsage> Runner::pool_usage() const {
  if (!term_.is_active()) return {};
  return slots_->usage();
}

struct Runner::TakeOver {
  state::OpenWork work;
  std::size_t next = 0;  // Of its groups.
};

void Runner::take_over(state::OpenWork work, OnTakenOver done) {
  DK_ASSERT(on_taken_over_ == nullptr);
  on_change(state::SchedulerChanged{work.scheduler});
  if (!term_.is_active()) return done({});
  for (const store::DeletedRun& run : work.deleted_runs.list()) dispatch(run);
  slots_->load(work);
  for (const std::uint64_t uid : work.jobs_awaiting_needs) on_change(state::NeedsAwaited{uid});
  auto take_over = std::make_shared<TakeOver>();
  take_over->work = std::move(work);
  on_taken_over_ = std::move(done);
  take_over_page(take_over);
}

namespace {

using Jobs = std::vector<std::pair<std::shared_ptr<const model::Job>, state::JobFacts>>;

// One for each group; null where the job is gone. The groups of a job are adjacent, and share it.
Result<Jobs> read_jobs(const store::Reader& reader, const std::vector<std::uint64_t>& uids) {
  Jobs jobs;
  for (std::size_t i = 0; i < uids.size(); ++i) {
    if (i > 0 && uids[i] == uids[i - 1]) {
      jobs.push_back(jobs.back());
      continue;
    }
    DK_ASSIGN(const auto rows, state::find_job_rows(reader, uids[i]));
    jobs.emplace_back();
    if (!rows) continue;
    jobs.back() = {std::make_shared<const model::Job>(model::to_job(rows->definition, rows->state)),
                   state::facts_of(rows->definition, rows->state)};
  }
  return jobs;
}

}  // namespace

void Runner::take_over_page(const std::shared_ptr<TakeOver>& take_over) {
  if (!term_.is_active()) return;
  const auto& groups = take_over->work.groups;
  const std::size_t first = take_over->next;
  if (first == groups.size()) {
    triggers_->start(take_over->work.follow_ups, slots_->open());
    return end_take_over({});
  }
  take_over->next = std::min(groups.size(), first + kPageRuns);
  std::vector<std::uint64_t> uids;
  for (std::size_t i = first; i < take_over->next; ++i) uids.push_back(groups[i].uid());
  const auto read = [uids, &reader = services_.store.reader()] { return read_jobs(reader, uids); };
  const auto then = [this, take_over, first](const Result<Jobs>& jobs) {
    if (!jobs) return end_take_over(fail(jobs.error()));
    for (std::size_t i = 0; i < jobs->size(); ++i) {
      const auto& [job, facts] = (*jobs)[i];
      if (job != nullptr) reopen(take_over->work.groups[first + i], job, facts);
    }
    take_over_page(take_over);
  };
  if (!term_.read(read, then))
    end_take_over(fail(ErrorCode::Overloaded, "all worker threads are busy"));
}

void Runner::end_take_over(const Result<void>& result) {
  DK_ASSERT(on_taken_over_ != nullptr);
  std::exchange(on_taken_over_, nullptr)(result);
}

void Runner::reopen(const store::OpenGroup& group, const std::shared_ptr<const model::Job>& job,
                    const state::JobFacts& facts) {
  if (!term_.is_active()) return;
  for (const state::AttemptWaiting& attempt : state::waiting_attempts(job, facts, group))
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
  term_.end();
  if (on_taken_over_ != nullptr)
    services_.loop.post([done = std::exchange(on_taken_over_, nullptr)] { done({}); });
  needs_.reset();
  triggers_.reset();
  slots_.reset();
  retries_.clear();
  past_limit_.clear();
  allowed_times_.clear();
  expected_times_.clear();
}

void Runner::on_change(const state::AttemptOpened& change) {
  update_slots(change);
  if (term_.is_active()) dispatch(change);
}

void Runner::dispatch(const state::AttemptOpened& attempt) {
  const TimeLimits::Key run{attempt.job->uid, attempt.group, attempt.node};
  if (attempt.canceled_by.empty() && allowed_times_.has_passed(*attempt.job, attempt.admitted_at)) {
    // A takeover may have read the attempt before one that has been opened since.
    state::AttemptOpened& kept = past_limit_.try_emplace(run, attempt).first->second;
    if (kept.attempt < attempt.attempt) kept = attempt;
  } else {
    services_.nodes.dispatch(attempt);
  }
  begin_limits(*attempt.job, run, attempt.admitted_at);
}

void Runner::on_change(const state::AttemptWaiting& change) {
  update_slots(change);
  const store::Target& target = change.run->targets(change.index);
  if (term_.is_active() && target.has_admitted_at())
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
  const auto kept =
      past_limit_.find({change.uid, change.execution.group, change.execution.node_name});
  if (kept != past_limit_.end()) {
    if (kept->second.attempt != change.execution.attempt) return;  // A late result.
    past_limit_.erase(kept);
  }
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
  if (!term_.is_active()) return;
  auto job = std::make_shared<model::Job>();
  job->uid = run.uid();
  job->name = run.job_name();
  services_.nodes.dispatch({.job = std::move(job),
                            .group = run.group(),
                            .node = run.node(),
                            .attempt = run.attempt(),
                            .scheduled_at = Instant(),
                            .journal = run.journal(),
                            .canceled_by = run.canceled_by()});
  if (run.canceled_by().empty()) return;
  services_.nodes.cancel(
      {run.uid(), run.job_name(), run.group(), run.node(), run.attempt(), run.canceled_by()});
}

void Runner::on_change(const state::DeletedRunChanged& change) {
  update_slots(change);
  if (change.is_open) dispatch(change.run);
}

void Runner::on_change(const state::CancelOrdered& change) {
  if (auto kept = past_limit_.extract({change.uid, change.group, change.node})) {
    kept.mapped().canceled_by = change.by;
    services_.nodes.dispatch(kept.mapped());
  }
  if (term_.is_active() && !slots_->is_waiting({change.uid, change.group, change.node}))
    services_.nodes.cancel(change);
  update_slots(change);
}

void Runner::on_change(const state::RetryScheduled& change) {
  if (!term_.is_active()) return;
  // `due` is of a wall clock that may have been stepped since.
  const Duration pause =
      std::clamp<Duration>(change.due - services_.clock.wall(), Duration(0), change.pause);
  retries_.emplace(services_.clock.steady() + pause,
                   Retry{change.uid, change.group, change.node, change.attempt, change.elsewhere});
  arm_retries();
}

bool Runner::are_retries_paused() const {
  const Instant now = services_.clock.wall();
  const state::StartFacts facts{.scheduler = state::facts_of(pauses_, now)};
  return !state::may_start(facts, {state::RunKind::Retry, now, now}).starts();
}

void Runner::arm_retries() {
  if (retries_.empty() || are_retries_paused()) return;
  const Duration delay = retries_.begin()->first - services_.clock.steady();
  term_.after(std::max(delay, Duration(0)), [this] { propose_due_retries(); });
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
  struct Needed {
    std::optional<model::Job> job;
    needs::Needs needs{};
  };
  const auto read = [retry, &reader = services_.store.reader()]() -> Result<Needed> {
    DK_ASSIGN(auto job, state::find_job(reader, retry.uid));
    DK_ASSIGN(const auto run, state::read_message<store::OpenGroup>(
                                  reader, store::keys::group(retry.uid, retry.group)));
    auto needs = job ? needs::of_run(*job, needs::traits_of(run)) : needs::Needs();
    return Needed{std::move(job), std::move(needs)};
  };
  const auto then = [this, retry](const Result<Needed>& found) {
    if (!found) return propose_retry_later(retry);
    // Without its job the retry is refused, whatever is proposed.
    if (!found->job) return propose_retry(retry, {});
    propose_retry(retry, other_nodes(services_.nodes, services_.random, *found->job, found->needs));
  };
  if (!term_.read(read, then)) propose_retry_later(retry);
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
      other_nodes(services_.nodes, services_.random, *attempt.job,
                  needs::of_run(*attempt.job, needs::traits_of(attempt)));
  if (!term_.is_active() || awaits_reports() || are_retries_paused() ||
      (others.empty() && !may_wait_for_node(services_, attempt)))
    return stays();
  auto command =
      retry_command({attempt.job->uid, attempt.group, attempt.node, attempt.attempt}, others);
  command.set_is_move(true);
  // The caller waits for `stays`, so the end of the term must not cancel it.
  services_.propose(
      {state::make_command(state::Kind::Retry, command)},
      [stays = std::move(stays)](const Result<std::vector<raft::Outcome>>& outcomes) {
        const ErrorCode code = outcomes ? outcomes->front().code : outcomes.error().code;
        if (code != ErrorCode::Ok && code != ErrorCode::OutcomeUnknown) stays();
      },
      false);
}

void Runner::propose_retry(const Retry& retry, const std::vector<state::RunTarget>& others) {
  if (awaits_reports() || are_retries_paused()) return propose_retry_later(retry);
  const store::RetryCommand command = retry_command(retry, others);
  term_.propose({state::make_command(state::Kind::Retry, command)},
                [this, retry](const Result<std::vector<raft::Outcome>>& outcomes) {
                  if (!outcomes || outcomes->front().code == ErrorCode::Unavailable)
                    return propose_retry_later(retry);
                  store::LaunchAnswer answer;
                  if (answer.ParseFromString(outcomes->front().payload) && answer.launched())
                    services_.counters.retries.add();
                });
}

void Runner::propose_retry_later(const Retry& retry) {
  DK_ASSERT(term_.is_active());
  retries_.emplace(services_.clock.steady() + kAgain, retry);
  arm_retries();
}

// The run that is triggered may outrank those that wait for the slot of the run that has ended.
void Runner::on_change(const state::FollowUpOpened& change) {
  if (term_.is_active()) triggers_->start({change.follow_up}, slots_->keep_freed_slot());
}

void Runner::on_change(const state::PipelineChanged& change) {
  if (term_.is_active()) triggers_->on_change(change);
}

void Runner::on_change(const state::NeedsAwaited& change) {
  if (term_.is_active()) needs_->on_change(change);
}

void Runner::on_change(const state::JobChanged& change) {
  if (term_.is_active()) triggers_->on_change(change);
  if (term_.is_active()) needs_->on_change(change);
}

void Runner::on_change(const state::JobDeleted& change) {
  update_slots(change);
  std::erase_if(past_limit_,
                [&](const auto& entry) { return entry.second.job->uid == change.uid; });
}

void Runner::on_change(const state::SchedulerChanged& change) {
  update_slots(change);
  if (change.state.revision() < pauses_.revision()) return;  // One entry can have several.
  pauses_ = change.state;
  arm_retries();
  if (term_.is_active()) triggers_->on_change(change);
  if (term_.is_active()) needs_->on_change(change);
}

}  // namespace dkron::runner
