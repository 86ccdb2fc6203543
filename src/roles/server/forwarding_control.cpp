#include "roles/server/forwarding_control.h"

#include <optional>
#include <variant>

#include "lib/base/error_detail.h"
#include "lib/base/random.h"
#include "lib/base/text/unknown_outcome.h"

namespace dkron::server {

using state::OnRun;

namespace {

constexpr const char* kLeaderLost = "the leader was lost before it responded";

// Once an attempt may have been committed, a refusal of the next one says nothing about it. Only a
// failed condition is certain, because the state checks the request's ID first.
Error after_unknown_attempt(Error error) {
  if (state::is_failed_condition(error)) return error;
  if (error.code != ErrorCode::OutcomeUnknown)
    error.message = std::string(kLeaderLost) + "; " + error.message;
  if (error.code == ErrorCode::Unavailable || error.code == ErrorCode::Overloaded)
    error.code = ErrorCode::OutcomeUnknown;
  return {error.code, as_unknown_outcome(error.message), ErrorDetail::OutcomeUnknown};
}

}  // namespace

struct ForwardingControl::Call {
  state::Request request;
  state::OnResponse done;
  std::optional<Duration> give_up_at;  // Of the failover that is in progress.
  std::uint64_t turn = 0;          // Responses to an earlier turn are dropped.
  Duration sent_at{0};             // For the first time.
  Duration resend_for{0};          // For this long it may be resent even if its outcome is unknown.
  bool may_be_done = false;        // By an earlier turn.
  bool waits_for_run = false;      // On this server's log, after the leader has started the run.
  std::uint64_t leader_index = 0;  // What the leader had applied when it responded.
};

void ForwardingControl::handle(state::Request request, state::OnResponse done) {
  const auto call = std::make_shared<Call>();
  call->request = std::move(request);
  call->done = std::move(done);
  call->sent_at = services_.clock.steady();
  // The leader's own requests get their ID when they are proposed, so they are never resent.
  if (services_.local.is_leader()) return attempt(call);

  if (auto* run = std::get_if<state::RunJob>(&call->request); run != nullptr && run->wait) {
    if (auto may_wait = services_.check_may_wait(); !may_wait)
      return call->done(fail(may_wait.error()));
    run->wait = false;
    call->waits_for_run = true;
  }
  if (auto& repeatable = state::options_of(call->request).repeatable; repeatable.request_id == 0)
    repeatable.request_id = repeatable.fingerprint = system_random().next() | 1;
  const auto* write = std::get_if<state::Write>(&call->request);
  const bool is_cancel = std::holds_alternative<state::CancelRuns>(call->request);
  if (write != nullptr ? write->may_resend : !is_cancel) call->resend_for = kResendLimit;
  attempt(call);
}

void ForwardingControl::attempt(std::shared_ptr<Call> call) {
  const std::uint64_t turn = ++call->turn;
  const auto done = [this, call, turn](Result<state::Response>&& result) {
    if (call->turn == turn) on_response(call, std::move(result));
  };
  if (services_.local.is_leader()) return services_.local.handle(call->request, done);
  const std::string address = services_.leader_address();
  if (address.empty())
    return done(fail(ErrorCode::Unavailable, services_.why_no_leader(), ErrorDetail::NoLeader));
  watch(call, turn, address);
  services_.client.send(
      address, call->request, [this, call, turn, done](Result<state::Response>&& result) {
        if (!result || call->turn != turn) return done(std::move(result));
        timers_.erase(call.get());  // It is done, whatever becomes of that leader.
        call->leader_index = services_.client.answered_index();
        services_.log.wait(
            call->leader_index, kCatchUpLimit,
            [done, result = std::move(result)](bool) mutable { done(std::move(result)); });
      });
}

void ForwardingControl::on_response(const std::shared_ptr<Call>& call,
                                    Result<state::Response>&& result) {
  ++call->turn;
  timers_.erase(call.get());
  if (result && call->waits_for_run) {
    return wait_for_run(std::get<state::StartedRun>(*result), call->leader_index,
                        state::provide_response<state::StartedRun>(call->done));
  }
  if (result) return call->done(std::move(result));
  const ErrorCode code = result.error().code;
  const Duration now = services_.clock.steady();
  const bool is_known = now - call->sent_at < call->resend_for;
  call->may_be_done |= code == ErrorCode::OutcomeUnknown;
  const bool may_go_again =
      code == ErrorCode::Unavailable || (code == ErrorCode::OutcomeUnknown && is_known);
  if (may_go_again && !call->give_up_at) call->give_up_at = now + kFailOverLimit;
  if (!may_go_again || !services_.is_leader_near() || now >= *call->give_up_at) {
    if (call->may_be_done) result = fail(after_unknown_attempt(result.error()));
    return call->done(std::move(result));
  }
  start_timer(*call, kAgainPause, [this, call] { attempt(call); });
}

// It replaces the call's previous timer. `task` must own the call.
void ForwardingControl::start_timer(const Call& call, Duration delay, Task task) {
  std::unique_ptr<Timer>& timer = timers_[&call];
  timer = services_.loop.make_timer();
  timer->start(delay, [this, &call, task = std::move(task)] {
    const auto expired = timers_.extract(&call);
    task();
  });
}

// A leader that hangs keeps its connections, and would keep its callers.
void ForwardingControl::watch(std::shared_ptr<Call> call, std::uint64_t turn,
                              const std::string& address) {
  start_timer(*call, kWatchPause, [this, call, turn, address] {
    if (call->turn != turn) return;
    const std::string leader = services_.leader_address();
    const bool has_moved = services_.local.is_leader() || (!leader.empty() && leader != address);
    if (has_moved && services_.clock.steady() - call->sent_at >= call->resend_for) {
      ++call->turn;
      call->done(fail(ErrorCode::OutcomeUnknown, as_unknown_outcome(kLeaderLost)));
    } else if (has_moved) {
      call->may_be_done = true;
      call->give_up_at.reset();  // Each failover gets the whole of kFailOverLimit.
      attempt(call);
    } else {
      watch(call, turn, address);
    }
  });
}

struct ForwardingControl::RunWait {
  OnRun done;  // Null once it has responded.
  std::unique_ptr<Timer> timer;

  void respond(Result<state::StartedRun> result) {
    timer->cancel();
    if (const OnRun callback = std::exchange(done, nullptr)) callback(std::move(result));
  }
};

// Until this server has applied the start, the run would look as if it had already finished.
void ForwardingControl::wait_for_run(const state::StartedRun& run, std::uint64_t start_index,
                                     const OnRun& done) {
  services_.log.wait(start_index, kRunCatchUpLimit, [this, run, done](bool is_applied) {
    if (!is_applied) {
      return done(fail(ErrorCode::OutcomeUnknown,
                       "the run has started, but this server is lagging and cannot wait for it. "
                       "Check the job's executions on the leader"));
    }
    const auto wait = std::make_shared<RunWait>(RunWait{done, services_.loop.make_timer()});
    watch_replication(wait);
    services_.wait_for_run(
        run, [wait](Result<state::StartedRun> result) { wait->respond(std::move(result)); });
  });
}

// A server that is cut off from the log would never see the end of the run.
void ForwardingControl::watch_replication(const std::shared_ptr<RunWait>& wait) {
  wait->timer->start(kFailOverLimit, [this, weak = std::weak_ptr(wait)] {
    const auto pending = weak.lock();
    if (services_.is_replicating()) return watch_replication(pending);
    pending->respond(fail(
        ErrorCode::OutcomeUnknown,
        "the run has started, but this server cannot wait for it: " + services_.why_no_leader()));
  });
}

}  // namespace dkron::server
