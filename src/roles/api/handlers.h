// What the handlers of all subjects share.
//
// A handler starts on the main loop's thread, and reads the store only on a worker thread. The
// Services outlive every request.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "lib/base/run_on_worker.h"
#include "roles/api/router.h"
#include "roles/api/services.h"
#include "roles/api/write_options.h"

namespace dkron::api {

inline constexpr std::string_view kPausedText = "New job submissions are currently paused";
// Used when the server reports no more specific reason.
inline constexpr std::string_view kLeaderUnknownText =
    "no leader: this server does not know the leader and cannot tell whether quorum is lost. Retry "
    "shortly, or check `dkron raft list-peers`";

// These make a route's handler that calls `handler` on the main loop, or on a worker thread.
using Handler = void (*)(const Services&, const ExchangePtr&);
RouteHandler loop_handler(const Services& services, Handler handler);
RouteHandler worker_handler(const Services& services, Handler handler);

// Runs `work` on a worker thread, or responds with 503 if too many tasks are waiting.
void on_worker(const Services& services, const ExchangePtr& exchange,
               std::function<void(ExchangePtr)> work);
// Runs `respond`, which checks the caller's permissions on that many jobs: at once, or on a worker
// thread if that could stall the main loop.
void respond_about_jobs(const Services& services, const ExchangePtr& exchange, std::size_t jobs,
                        const Task& respond);
// Calls `proceed` if the permission check passes, which runs on a worker thread if it may block.
void after_check(const Services& services, const ExchangePtr& exchange, bool needs_store,
                 std::function<Result<void>(const store::Reader&)> check, Task proceed);

// Calls `proceed` on the main loop with the result of `work`. Slow work runs on a worker thread,
// unless too many tasks are waiting there: then it runs here, because a write may already be
// committed, and its response must say so.
template <class Work, class Proceed>
void compute(const Services& services, bool is_slow, Work work, Proceed proceed) {
  if (!is_slow || !run_on_worker(services.workers, services.loop, work, proceed)) proceed(work());
}

// A callback that responds with an empty object, or with the error.
state::OnDone respond_when_done(const ExchangePtr& exchange);
// Responds with 404. A write passes `again`, because this server may be lagging: it is called
// instead, once, after the server has caught up with the leader.
void answer_missing(const Services& services, const ExchangePtr& exchange, const std::string& what,
                    const RouteHandler& again);
// On a worker thread. Returns nullopt after it has responded with an error or scheduled `again`.
std::optional<model::Job> read_job(const Services& services, const ExchangePtr& exchange,
                                   const std::string& name, const RouteHandler& again = nullptr);
// Calls `found` on the main loop with the execution that the path names, or responds with an error.
using OnExecution = std::function<void(const ExchangePtr&, model::Job, model::Execution)>;
void find_run(const Services& services, const ExchangePtr& exchange, OnExecution found);

// Responds with the job and its ETag, without what the caller may not see.
void answer_stored(const ExchangePtr& exchange, int status, const model::Job& job);
// The same for the job as it is stored now.
void answer_job(const Services& services, const ExchangePtr& exchange, int status,
                const std::string& name);

// Responds to errors itself. `respond` is called once this server has applied the write, so that
// the client's next read sees it. If that takes too long, the write has still been committed.
template <class Answer, class Message>
void submit_and_respond(const Services& services, const ExchangePtr& exchange, state::Kind kind,
                        const Message& command, std::function<void(const Answer&)> respond) {
  services.control.submit(
      write_of(*exchange, kind, command),
      [&services, exchange, respond = std::move(respond)](const Result<std::string>& payload) {
        if (!payload) return exchange->error(payload.error());
        Answer answer;
        if (!answer.ParseFromString(*payload))
          return exchange->error(500, "cannot decode the leader's response");
        if (services.control.is_leader()) return respond(answer);
        services.status.catch_up([respond, answer](const Result<void>&) { respond(answer); });
      });
}

}  // namespace dkron::api
