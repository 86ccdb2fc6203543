#include "roles/leader/control.h"

#include "core/runner/node_choice.h"
#include "core/state/author.h"
#include "core/state/commands.h"
#include "core/state/jobs/transaction.h"
#include "core/state/scratch_message.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "domain/model/secrets.h"
#include "domain/model/twin_messages.h"
#include "lib/base/error_detail.h"
#include "lib/base/try.h"
#include "roles/leader/cancellation.h"
#include "roles/leader/executor_need.h"
#include "storage/store/keys.h"

namespace dkron::leader {

using model::set_time;
using state::OnDone;
using state::OnJob;
using state::OnRun;

namespace {

// Built in place, because a job is expensive to move.
Result<model::Job> job_of_answer(const store::JobAnswer& answer) {
  Result<model::Job> job(std::in_place);
  model::read_definition(answer.definition(), &*job);
  model::read_state(answer.state(), &*job);
  return job;
}

}  // namespace

void LeaderControl::handle(state::Request request, state::OnResponse done) {
  state::visit_request(std::move(request), std::move(done), [this](auto one, auto respond) {
    execute(std::move(one), std::move(respond));
  });
}

// ---- Reading and proposing

Result<void> LeaderControl::admit() const {
  if (is_stopping_) return fail(ErrorCode::Unavailable, "the server is shutting down");
  if (!services_.is_leader()) return fail(ErrorCode::Unavailable, "this server is not the leader");
  return {};
}

void LeaderControl::read_job(const std::string& name, OnJob done) {
  look_up<model::Job>(
      [name](const store::Reader& reader) -> Result<model::Job> {
        DK_ASSIGN(auto job, state::find_job(reader, name));
        if (!job) return fail(ErrorCode::NotFound, "job " + name + " not found");
        return std::move(*job);
      },
      std::move(done));
}

Result<LeaderControl::StoredJobs> LeaderControl::find_jobs(const store::Reader& reader,
                                                           const std::vector<std::string>& names) {
  StoredJobs jobs;
  for (const std::string& name : names) {
    auto job = state::find_job(reader, name);
    if (!job) return fail(job.error());
    if (*job) jobs.emplace(name, std::move(**job));
  }
  return jobs;
}

struct LeaderControl::Pending {
  raft::Command command;
  state::OnWritten callback;  // Null once it is answered.
  Duration give_up_at{0};     // Monotonic.
  bool is_outcome_unknown = false;
  std::unique_ptr<Timer> timer;
};

void LeaderControl::propose(raft::Command command, state::OnWritten callback) {
  if (auto admitted = admit(); !admitted) {
    callback(fail(admitted.error()));
    return;
  }
  auto pending = std::make_shared<Pending>();
  while (command.request_id == 0) command.request_id = services_.runner.random.next();
  pending->command = std::move(command);
  pending->callback = std::move(callback);
  pending->give_up_at = services_.runner.clock.steady() + kAgainFor;
  pending_.push_back(pending);
  if (pending_.size() == 1) arm_give_up();
  propose_pending(pending);
}

void LeaderControl::answer(Pending& pending, Result<std::string> outcome) {
  // A command that is given up must not be proposed again, least of all when it is empty.
  pending.timer.reset();
  pending.command = {};
  if (const auto callback = std::exchange(pending.callback, nullptr)) callback(std::move(outcome));
}

// One timer for all: looked at once a second, so that a command that is answered in a millisecond
// costs a place in a queue and no timer of its own.
void LeaderControl::arm_give_up() {
  give_up_timer_->start(seconds(1), [this] { give_up_overdue(); });
}

void LeaderControl::give_up_overdue() {
  const Duration now = services_.runner.clock.steady();
  while (!pending_.empty() &&
         (!pending_.front()->callback || pending_.front()->give_up_at <= now)) {
    const auto pending = std::move(pending_.front());
    pending_.pop_front();
    answer(*pending, fail(ErrorCode::OutcomeUnknown,
                          "the outcome is unknown: the write was not confirmed within 10s and may "
                          "still be applied"));
  }
  if (!pending_.empty()) arm_give_up();
}

void LeaderControl::propose_pending(const std::shared_ptr<Pending>& pending) {
  services_.runner.propose(
      std::vector(1, pending->command),
      [this, pending](Result<std::vector<raft::Outcome>> outcomes) {
        if (outcomes) {
          raft::Outcome& outcome = outcomes->front();
          if (outcome.code == ErrorCode::Ok) return answer(*pending, std::move(outcome.payload));
          return answer(*pending, fail(outcome.error()));
        }
        // Once an attempt may have been committed, a refusal of the next one says nothing about it.
        pending->is_outcome_unknown |= outcomes.error().code == ErrorCode::OutcomeUnknown;
        if (!pending->is_outcome_unknown) {
          answer(*pending, fail(outcomes.error()));
          return;
        }
        if (!pending->callback) return;
        if (services_.runner.clock.steady() >= pending->give_up_at) {
          answer(*pending, fail(ErrorCode::OutcomeUnknown, outcomes.error().message));
          return;
        }
        pending->timer = services_.runner.loop.make_timer();
        // Not a shared pointer, by which it would own itself.
        pending->timer->start(
            kAgainPause, [this, weak = std::weak_ptr(pending)] { propose_pending(weak.lock()); });
      },
      false);
}

void LeaderControl::propose_void(raft::Command command, OnDone done) {
  propose(std::move(command), [done = std::move(done)](const Result<std::string>& payload) {
    done(payload ? Result<void>() : fail(payload.error()));
  });
}

// For commands whose answer is the job. An outcome that was remembered for a second asking has
// none, since only short answers are kept: then the job is read.
void LeaderControl::propose_for_job(raft::Command command, const std::string& name, OnJob done) {
  propose(
      std::move(command), [this, name, done = std::move(done)](const Result<std::string>& payload) {
        if (!payload) return done(fail(payload.error()));
        state::ScratchMessage<store::JobAnswer> answer;
        if (!payload->empty() && answer->ParseFromString(*payload))
          return done(job_of_answer(*answer));
        read_job(name, [done](Result<model::Job> job) {
          if (job || job.error().code == ErrorCode::NotFound) return done(std::move(job));
          // Any other code would tell the caller that nothing was done.
          done(fail(
              ErrorCode::OutcomeUnknown,
              "the change was saved, but the job could not be read back: " + job.error().message));
        });
      });
}

// ---- The cluster

void LeaderControl::execute(state::Write write, state::OnWritten done) {
  if (auto admitted = admit(); !admitted) return done(fail(admitted.error()));
  const state::CommandInfo* info = state::find_command(write.kind);
  if (info == nullptr || !info->is_client_write()) {
    return done(invalid("the leader does not accept writes of kind " +
                        std::to_string(static_cast<unsigned>(write.kind))));
  }
  if (write.options.only_if.kind != state::Condition::Kind::None)
    return done(invalid("only writes to jobs can be conditional"));
  prepare_submission(*info, {std::move(write), std::move(done)});
}

void LeaderControl::prepare_submission(const state::CommandInfo& info, Submission submission) {
  look_up<std::string>(
      [&info, write = submission.write, zone = services_.runner.server_zone,
       now = services_.runner.clock.wall()](const store::Reader& reader) {
        return info.prepare({reader, now, zone, state::caller_text(write.options.by)},
                            write.payload);
      },
      [this, &info, submission](Result<std::string> payload) mutable {
        if (!payload) return submission.done(fail(payload.error()));
        // The same command would meet the same conflict.
        if (submission.conflict && *payload == submission.prepared)
          return submission.done(fail(*submission.conflict));
        submission.prepared = std::move(*payload);
        propose_submission(info, std::move(submission));
      });
}

void LeaderControl::propose_submission(const state::CommandInfo& info, Submission submission) {
  raft::Command command = state::with_options(
      {static_cast<std::uint16_t>(info.kind), state::kCommandVersion, 0, submission.prepared}, "",
      submission.write.options);
  propose(std::move(command),
          [this, &info, submission = std::move(submission)](Result<std::string> payload) mutable {
            if (payload || payload.error().code != ErrorCode::Conflict || --submission.tries == 0)
              return submission.done(std::move(payload));
            submission.conflict = payload.error();
            prepare_submission(info, std::move(submission));
          });
}

void LeaderControl::execute(const state::RestoreSnapshot& request, OnDone done) {
  if (auto admitted = admit(); !admitted) return done(std::move(admitted));
  restorer_.take(request.step, std::move(done), request.options.by);
}

// ---- Runs

void LeaderControl::execute(state::CancelRuns request,
                            state::OnResponseTo<state::CancelRuns> done) {
  state::JobRef job;
  if (!services_.runner.index.find(request.name, &job)) {
    return done(fail(ErrorCode::NotFound, "job " + request.name + " not found"));
  }
  store::CancelRunsCommand command;
  command.set_uid(job.uid);
  command.set_group(request.group);
  command.set_node(std::move(request.node));
  command.set_by(request.options.by.empty() ? "unknown" : state::caller_text(request.options.by));
  const auto propose_batch = [this, by = request.options.by](const store::CancelRunsCommand& batch,
                                                             state::OnWritten written) {
    propose(state::with_author(state::make_command(state::Kind::CancelRuns, batch), by),
            std::move(written));
  };
  const runner::Services& runner = services_.runner;
  CancellationServices services{runner.loop, runner.workers,    runner.store, propose_batch,
                                {},          runner.server_zone};
  const Instant now = runner.clock.wall();
  // A queued run has neither a group nor a node.
  if (command.group() == 0 && command.node().empty()) set_time(command.mutable_dequeue_at(), now);
  if (state::JobSummary summary; command.has_dequeue_at() && runner.index.find(job.uid, &summary) &&
                                 !summary.next.is_zero() && summary.next <= now) {
    services.propose_miss = [this](const store::MissCommand& miss, state::OnWritten written) {
      propose(state::make_command(state::Kind::Miss, miss), std::move(written));
    };
  }
  cancel_in_batches(std::move(services), std::move(command), std::move(done));
}

void LeaderControl::execute(const state::RunJob& request, OnRun done) {
  read_job(request.name, [this, request, done = std::move(done)](Result<model::Job> job) mutable {
    if (!job) return done(fail(job.error()));
    if (auto may_wait = check_may_wait(); request.wait && !may_wait)
      return done(fail(may_wait.error()));
    if (auto checked = check_inputs(*job, request.inputs); !checked)
      return done(fail(checked.error()));
    run_job(std::move(*job), request, std::move(done));
  });
}

Result<void> LeaderControl::check_may_wait() const {
  if (!waiters_.is_full()) return {};
  return fail(ErrorCode::Overloaded, std::to_string(RunWaiters::kLimit) +
                                         " requests are already waiting for runs to finish, so the "
                                         "run was not started; retry later");
}

Result<void> LeaderControl::check_inputs(const model::Job& job,
                                         const model::RunInputsPtr& inputs) const {
  if (auto taken = model::check_run(job.inputs, inputs); !taken) return taken;
  if (auto taken = model::check_inputs_against_secrets(job.secrets, inputs); !taken) return taken;
  const executor::Descriptor* executor = services_.executors.find(job.executor);
  if (inputs == nullptr || executor == nullptr) return {};
  return executor->check_inputs(*inputs);
}

void LeaderControl::run_job(model::Job job, const state::RunJob& request, OnRun done) {
  store::ManualRunCommand command;
  command.set_name(job.name);
  command.set_group(services_.groups.next_for(job.uid));
  using Time = needs::RunTraits::Time;
  const needs::Needs needs =
      needs::of_run(job, {.time = request.scheduled_at.is_zero() ? Time::Current : Time::Past,
                          .has_inputs = request.inputs != nullptr && !request.inputs->is_empty()});
  runner::add_nodes(services_.runner.nodes, services_.runner.random, job, needs, &command);
  // The run is committed for a node that is away, and is dispatched when it returns.
  if (command.targets().empty() && job.wait_for_node > Duration(0)) {
    for (const cluster::Peer* peer :
         services_.peers.select_absent(job.tags.value_or(model::StringMap()), needs,
                                       executor_need(job, services_.executors, services_.peers)))
      state::add_targets(&command, {{peer->name, peer->journal}});
    command.set_has_limited_node(
        runner::has_limited_node(services_.runner.nodes, command.targets()));
  }
  command.set_respect_concurrency(request.respect_concurrency.value_or(false));
  command.set_has_default_concurrency(!request.respect_concurrency.has_value());
  model::set_inputs(request.inputs, &command);
  command.set_repeats(request.repeats);
  command.set_has_chosen_key(request.options.repeatable.is_chosen_by_caller());
  command.set_refuses_duplicate(request.refuses_duplicate);
  if (!request.scheduled_at.is_zero())
    set_time(command.mutable_scheduled_at(), request.scheduled_at);
  set_time(command.mutable_now(), services_.runner.clock.wall());
  raft::Command proposal = state::with_options(state::make_command(state::Kind::ManualRun, command),
                                               job.name, request.options);
  const state::StartedRun run{command.group(), std::move(job)};
  RunWaiters& waiters = request.wait ? waiters_ : short_waiters_;
  if (!waiters.is_full()) {
    waiters.add(run, std::move(done));
    done = nullptr;
  }
  const std::string why_no_target =
      command.targets().empty() ? services_.runner.nodes.explain_no_match(run.job, needs) : "";
  propose(std::move(proposal),
          [this, run, done, why_no_target, &waiters](const Result<std::string>& outcome) {
            if (!outcome) {
              Error error = outcome.error();
              if (!why_no_target.empty() && error.detail == ErrorDetail::NoTargetNodes)
                error.message += " (" + why_no_target + ")";
              return done ? done(fail(error)) : waiters.refuse(run.group, error);
            }
            store::LaunchAnswer answer;
            answer.ParseFromString(*outcome);
            // Another group than ours was started by the same request when it came first.
            const state::StartedRun started{answer.group(), run.job};
            if (done) return done(started);
            if (&waiters == &short_waiters_) {
              if (started.group == run.group) return answer_soon(run.group);
              if (const OnRun repeated = waiters.withdraw(run.group)) repeated(started);
            } else if (started.group != run.group) {
              answer_repeated(run.group, started);
            }
          });
}

void LeaderControl::answer_soon(std::int64_t group) {
  short_waits_.emplace(services_.runner.clock.steady() + kShortRun, group);
  answer_due();
}

// A request whose run has not started after kShortRun waits for that, up to kStartLimit longer.
void LeaderControl::answer_due() {
  const Duration now = services_.runner.clock.steady();
  while (!short_waits_.empty() && short_waits_.begin()->first <= now) {
    const std::int64_t group = short_waits_.extract(short_waits_.begin()).mapped();
    if (short_waiters_.answer_or_await_start(group)) short_waits_.emplace(now + kStartLimit, group);
  }
  if (short_waits_.empty()) return;
  short_run_timer_->start(short_waits_.begin()->first - now, [this] { answer_due(); });
}

// Somebody waits for `awaited`, which was not started because `earlier` was.
void LeaderControl::answer_repeated(std::int64_t awaited, const state::StartedRun& earlier) {
  if (OnRun done = waiters_.withdraw(awaited)) wait_for_run(earlier, std::move(done));
}

void LeaderControl::wait_for_run(const state::StartedRun& run, OnRun done) {
  if (waiters_.is_full() || has_given_up_) {
    return done(fail(ErrorCode::OutcomeUnknown,
                     "the run has started, but this server cannot wait for it: it is shutting down "
                     "or too many requests are waiting. Check the job's executions"));
  }
  if (!waiters_.follow(run, done)) {
    return done(fail(ErrorCode::Conflict,
                     "an earlier request with this idempotency key is still waiting for the run"));
  }
  // It may have ended before anybody listened.
  const auto answer = [this, run](bool is_open) {
    const OnRun late = is_open ? nullptr : waiters_.withdraw(run.group);
    if (late) late(run);
  };
  const bool accepted = run_on_worker(
      services_.runner.workers, services_.runner.loop,
      [key = store::keys::group(run.job.uid, run.group), &store = services_.runner.store] {
        const auto row = store.reader().get(key);
        return row && row->has_value();
      },
      answer);
  if (!accepted) {
    waiters_.refuse(run.group, {ErrorCode::OutcomeUnknown,
                                "the server is too busy to wait for the run, which continues"});
  }
}

}  // namespace dkron::leader
