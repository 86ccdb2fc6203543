#include "roles/server/forwarding_control.h"

#include <algorithm>

#include "lib/base/random.h"

namespace dkron::server {

using rpc::Client;
using state::Control;
using state::OnDone;
using state::OnJob;
using state::OnWritten;

constexpr const char* kLeaderLost =
    "the leader was lost before it responded; the request may still take effect";

// What this server does itself gets its id where it is proposed.
state::Repeatable ForwardingControl::identified(state::Repeatable repeatable) const {
  if (repeatable.request_id != 0 || services_.local.is_leader()) return repeatable;
  const std::uint64_t id = system_random().next() | 1;
  return {id, id};
}

template <class Done>
void ForwardingControl::make(std::function<void(Control&, Done)> local,
                             std::function<void(Client&, const std::string&, Done)> remote,
                             Done done, Duration resend_for) {
  auto call = std::make_shared<Call<Done>>();
  call->local = std::move(local);
  call->remote = std::move(remote);
  call->done = std::move(done);
  if (!services_.local.is_leader()) call->resend_for = resend_for;  // See identified().
  call->sent_at = services_.clock.steady();
  attempt(std::move(call));
}

template <class Done>
void ForwardingControl::attempt(std::shared_ptr<Call<Done>> call) {
  const std::uint64_t turn = ++call->turn;
  Done done = [this, call, turn](auto&& result) {
    if (call->turn != turn) return;
    ++call->turn;
    call->again_timer.reset();
    const ErrorCode code = result ? ErrorCode::Ok : result.error().code;
    const Duration now = services_.clock.steady();
    const bool is_known = now - call->sent_at < call->resend_for;
    call->may_be_done |= code == ErrorCode::OutcomeUnknown;
    const bool may_go_again =
        code == ErrorCode::Unavailable || (code == ErrorCode::OutcomeUnknown && is_known);
    if (may_go_again && !call->give_up_at) call->give_up_at = now + kFailOverLimit;
    if (!may_go_again || !services_.is_leader_near() || now >= *call->give_up_at) {
      const bool was_refused = code == ErrorCode::Unavailable || code == ErrorCode::Overloaded;
      if (!was_refused || !call->may_be_done) return call->done(std::move(result));
      return call->done(fail(ErrorCode::OutcomeUnknown,
                             std::string(kLeaderLost) + "; " + result.error().message));
    }
    call->again_timer = services_.loop.make_timer();
    call->again_timer->start(kAgainPause, [this, call] { attempt(call); });
  };
  if (services_.local.is_leader()) {
    call->local(services_.local, std::move(done));
    return;
  }
  const std::string address = services_.leader_address();
  if (address.empty()) {
    done(fail(ErrorCode::Unavailable, services_.why_no_leader()));
  } else {
    watch(call, turn, address);
    auto on_answer = [this, call, turn, done = std::move(done)](auto&& result) mutable {
      if (!result || call->turn != turn) return done(std::move(result));
      call->again_timer.reset();  // It is done, whatever becomes of that leader.
      services_.log.wait(services_.client.answered_index(), kCatchUpLimit,
                         [done = std::move(done), result = std::move(result)](bool) mutable {
                           done(std::move(result));
                         });
    };
    call->remote(services_.client, address, std::move(on_answer));
  }
}

// A leader that hangs keeps its connections, and would keep its callers.
template <class Done>
void ForwardingControl::watch(std::shared_ptr<Call<Done>> call, std::uint64_t turn,
                              const std::string& address) {
  call->again_timer = services_.loop.make_timer();
  call->again_timer->start(kWatchPause, [this, call, turn, address] {
    if (call->turn != turn) return;
    const std::string leader = services_.leader_address();
    const bool has_moved = services_.local.is_leader() || (!leader.empty() && leader != address);
    if (has_moved && services_.clock.steady() - call->sent_at >= call->resend_for) {
      ++call->turn;
      call->done(fail(ErrorCode::OutcomeUnknown, kLeaderLost));
    } else if (has_moved) {
      call->may_be_done = true;
      call->give_up_at.reset();  // Each failover gets the whole of kFailOverLimit.
      attempt(call);
    } else {
      watch(call, turn, address);
    }
  });
}

void ForwardingControl::set_job(model::Job job, state::SetJobOptions options, OnJob done) {
  options.write.repeatable = identified(options.write.repeatable);
  const auto wish = std::make_shared<const model::Job>(std::move(job));
  make<OnJob>([wish, options](Control& c, OnJob d) { c.set_job(*wish, options, std::move(d)); },
              [wish, options](Client& c, const std::string& to, OnJob d) {
                c.set_job(to, *wish, options, std::move(d));
              },
              std::move(done));
}

void ForwardingControl::restore_jobs(std::vector<model::Job> jobs, state::WriteOptions options,
                                     OnDone done) {
  options.repeatable = identified(options.repeatable);
  make<OnDone>(
      [jobs, options](Control& c, OnDone d) { c.restore_jobs(jobs, options, std::move(d)); },
      [jobs, options](Client& c, const std::string& to, OnDone d) {
        c.restore_jobs(to, jobs, options, std::move(d));
      },
      std::move(done));
}

void ForwardingControl::delete_job(std::string name, state::WriteOptions options, OnDone done) {
  options.repeatable = identified(options.repeatable);
  make<OnDone>([name, options](Control& c, OnDone d) { c.delete_job(name, options, std::move(d)); },
               [name, options](Client& c, const std::string& to, OnDone d) {
                 c.delete_job(to, name, options, std::move(d));
               },
               std::move(done));
}

void ForwardingControl::toggle_job(std::string name, state::ToggleWish wish,
                                   state::WriteOptions options, OnJob done) {
  options.repeatable = identified(options.repeatable);
  make<OnJob>([name, wish, options](Control& c,
                                    OnJob d) { c.toggle_job(name, wish, options, std::move(d)); },
              [name, wish, options](Client& c, const std::string& to, OnJob d) {
                c.toggle_job(to, name, wish, options, std::move(d));
              },
              std::move(done));
}

void ForwardingControl::delete_executions(std::string name, state::WriteOptions options,
                                          OnDone done) {
  options.repeatable = identified(options.repeatable);
  make<OnDone>(
      [name, options](Control& c, OnDone d) { c.delete_executions(name, options, std::move(d)); },
      [name, options](Client& c, const std::string& to, OnDone d) {
        c.delete_executions(to, name, options, std::move(d));
      },
      std::move(done));
}

void ForwardingControl::cancel_runs(state::CancelWish wish, OnCount done) {
  make<OnCount>([wish](Control& c, OnCount d) { c.cancel_runs(wish, std::move(d)); },
                [wish](Client& c, const std::string& to, OnCount d) {
                  c.cancel_runs(to, wish, std::move(d));
                },
                std::move(done), Duration(0));
}

void ForwardingControl::submit(state::Write write, OnWritten done) {
  write.options.repeatable = identified(write.options.repeatable);
  make<OnWritten>(
      [write](Control& c, OnWritten d) { c.submit(write, std::move(d)); },
      [write](Client& c, const std::string& to, OnWritten d) { c.submit(to, write, std::move(d)); },
      std::move(done), write.may_resend ? kResendLimit : Duration(0));
}

void ForwardingControl::restore(state::RestoreStep step, OnDone done) {
  make<OnDone>(
      [step](Control& c, OnDone d) { c.restore(step, std::move(d)); },
      [step](Client& c, const std::string& to, OnDone d) { c.restore(to, step, std::move(d)); },
      std::move(done));
}

void ForwardingControl::run_job(std::string name, state::RunOptions options, OnRun done) {
  if (options.wait && !services_.local.is_leader())
    return run_and_wait(std::move(name), std::move(options), std::move(done));
  options.write.repeatable = identified(options.write.repeatable);
  make<OnRun>([name, options](Control& c, OnRun d) { c.run_job(name, options, std::move(d)); },
              [name, options](Client& c, const std::string& to, OnRun d) {
                c.run_job(to, name, options, std::move(d));
              },
              std::move(done));
}

void ForwardingControl::run_and_wait(std::string name, state::RunOptions options, OnRun done) {
  if (auto may_wait = services_.check_may_wait(); !may_wait) return done(fail(may_wait.error()));
  options.wait = false;
  options.write.repeatable = identified(options.write.repeatable);
  // Until this server has applied the start, the run would look as if it had already finished.
  const auto started_by_index = std::make_shared<std::uint64_t>(0);
  const auto on_started = [this, started_by_index, done](const Result<state::StartedRun>& run) {
    if (!run) return done(run);
    services_.log.wait(*started_by_index, kRunCatchUpLimit, [this, run, done](bool is_applied) {
      if (is_applied) return wait_for_run(*run, done);
      done(fail(ErrorCode::OutcomeUnknown,
                "the run has started, but this server is lagging and cannot wait for it. Check the "
                "job's executions on the leader"));
    });
  };
  make<OnRun>([name, options](Control& c, OnRun d) { c.run_job(name, options, std::move(d)); },
              [name, options, started_by_index](Client& c, const std::string& to, OnRun d) {
                c.run_job(to, name, options,
                          [&c, started_by_index, d = std::move(d)](Result<state::StartedRun> run) {
                            *started_by_index = std::max(*started_by_index, c.answered_index());
                            d(std::move(run));
                          });
              },
              on_started);
}

struct ForwardingControl::RunWait {
  OnRun done;  // Null once it has responded.
  std::unique_ptr<Timer> timer;

  void respond(Result<state::StartedRun> result) {
    timer->cancel();
    if (const OnRun callback = std::exchange(done, nullptr)) callback(std::move(result));
  }
};

void ForwardingControl::wait_for_run(const state::StartedRun& run, OnRun done) {
  const auto wait =
      std::make_shared<RunWait>(RunWait{std::move(done), services_.loop.make_timer()});
  watch_replication(wait);
  services_.wait_for_run(
      run, [wait](Result<state::StartedRun> result) { wait->respond(std::move(result)); });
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
