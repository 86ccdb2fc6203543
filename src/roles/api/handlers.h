// What the handlers of all subjects share.
//
// A handler starts on the main loop's thread, and reads the store only on a worker thread. To go on
// elsewhere or later, it returns the result of one of the functions below, which take a
// continuation that returns the Reply. The Services outlive every request.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "lib/base/run_on_worker.h"
#include "lib/base/try.h"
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
using Handler = Reply (*)(const Services&, const ExchangePtr&);
RouteHandler loop_handler(const Services& services, Handler handler);
RouteHandler worker_handler(const Services& services, Handler handler);

// Continues on a worker thread, or fails if too many tasks are waiting.
Reply on_worker(const Services& services, const ExchangePtr& exchange, RouteHandler work);

// Continues in a later turn of the main loop.
template <class Next>
Reply on_loop(const Services& services, const ExchangePtr& exchange, Next next) {
  services.loop.post(on_result(exchange, std::move(next)));
  return Response::later();
}

// Continues once this server has applied every write that has been acknowledged so far.
template <class Next>
Reply after_catch_up(const Services& services, const ExchangePtr& exchange, Next next) {
  services.status.catch_up(on_success(exchange, std::move(next)));
  return Response::later();
}

// Continues with `respond`, which checks the caller's permissions on that many jobs: at once, or on
// a worker thread if that could stall the main loop. A write that has been committed must not be
// answered with 503, even if the workers are busy.
template <class Respond>
Reply respond_about_jobs(const Services& services, const ExchangePtr& exchange, std::size_t jobs,
                         const Respond& respond) {
  if (jobs <= exchange->grant().principal().names_per_turn() ||
      !services.workers.try_post(on_result(exchange, respond)))
    return respond();
  return Response::later();
}

// Continues on the main loop if the permission check passes, which runs on a worker thread if it
// may block.
template <class Check, class Next>
Reply after_check(const Services& services, const ExchangePtr& exchange, bool needs_store,
                  Check check, Next next) {
  if (!needs_store) {
    DK_TRY(check(services.store.reader()));
    return next();
  }
  return on_worker(services, exchange,
                   [&services, check = std::move(check),
                    next = std::move(next)](const ExchangePtr& e) mutable -> Reply {
                     DK_TRY(check(services.store.reader()));
                     return on_loop(services, e, std::move(next));
                   });
}

// Calls `proceed` on the main loop with the result of `work`. That runs on a worker thread, unless
// too many tasks are waiting there: then it runs here, because a write may already be committed,
// and its response must say so.
template <class Work, class Proceed>
// NOLINTNEXTLINE(performance-unnecessary-value-param): `work` may be mutable.
void compute_or_block(const Services& services, Work work, Proceed proceed) {
  if (!run_on_worker(services.workers, services.loop, work, proceed)) proceed(work());
}

// Continues with the result of `work`: at once, or as compute_or_block() does if it is slow.
template <class Work, class Next>
Reply compute(const Services& services, const ExchangePtr& exchange, bool is_slow, Work work,
              Next next) {
  if (!is_slow) return next(work());
  compute_or_block(services, std::move(work), on_result(exchange, std::move(next)));
  return Response::later();
}

// The response to a request that has nothing to report.
Response empty_object();
// The callback of an operation that ends such a request.
state::OnDone respond_when_done(const ExchangePtr& exchange);

// Fails with the error of a lookup. But a write must not miss what this server has yet to apply, so
// after the first NotFound it catches up with the leader, and continues with `again`, if any.
Reply retry_if_missing(const Services& services, const ExchangePtr& exchange, const Error& error,
                       const RouteHandler& again);
// On a worker thread.
Result<model::Execution> require_execution(const Services& services, const model::Job& job,
                                           const std::string& id);
// Continues on the main loop with the execution that the path names.
using OnExecution = std::function<Reply(const ExchangePtr&, model::Job, model::Execution)>;
Reply find_run(const Services& services, const ExchangePtr& exchange, OnExecution found);

// The job and its ETag, without what the caller may not see.
Response answer_stored(const ExchangePtr& exchange, int status, const model::Job& job);
// The same for the job as it is stored now.
Reply answer_job(const Services& services, const ExchangePtr& exchange, int status,
                 const std::string& name);

// Submits one of the alternatives of state::Request, and continues as on_success() does.
template <class Request, class Next>
Reply submit_write(const Services& services, const ExchangePtr& exchange, Request request,
                   Next next) {
  services.control.submit(std::move(request), on_success(exchange, std::move(next)));
  return Response::later();
}

// Submits a command, and continues once this server has applied it, so that the client's next read
// sees it. If that takes too long, the write has still been committed.
template <class Answer, class Message>
Reply submit_and_respond(const Services& services, const ExchangePtr& exchange, state::Kind kind,
                         const Message& command, std::function<Reply(const Answer&)> respond) {
  return submit_write(
      services, exchange, write_of(*exchange, kind, command),
      [&services, exchange, respond = std::move(respond)](const std::string& payload) -> Reply {
        Answer answer;
        if (!answer.ParseFromString(payload))
          return fail(ErrorCode::Internal, "cannot decode the leader's response");
        if (services.control.is_leader()) return respond(answer);
        services.status.catch_up(on_result(
            exchange, [respond, answer](const Result<void>&) { return respond(answer); }));
        return Response::later();
      });
}

}  // namespace dkron::api
