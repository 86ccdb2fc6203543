#include "roles/api/handlers.h"

#include "core/state/access/job_access.h"
#include "core/state/views.h"
#include "domain/model/jobs/job_json.h"
#include "lib/base/text/numbers.h"
#include "lib/base/try.h"

namespace dkron::api {

RouteHandler loop_handler(const Services& services, Handler handler) {
  return [&services, handler](const ExchangePtr& exchange) { return handler(services, exchange); };
}

RouteHandler worker_handler(const Services& services, Handler handler) {
  return [&services, handler](const ExchangePtr& exchange) {
    return on_worker(services, exchange, loop_handler(services, handler));
  };
}

Reply on_worker(const Services& services, const ExchangePtr& exchange, RouteHandler work) {
  const bool accepted = services.workers.try_post(
      [exchange, work = std::move(work)] { exchange->respond(work(exchange)); });
  if (accepted) return Response::later();
  return fail(
      ErrorCode::Overloaded,
      "the server is overloaded: too many requests are waiting for the store. Try again later");
}

Response empty_object() {
  return Response::json(200, "{}");
}

state::OnDone respond_when_done(const ExchangePtr& exchange) {
  return on_success(exchange, empty_object);
}

Reply retry_if_missing(const Services& services, const ExchangePtr& exchange, const Error& error,
                       const RouteHandler& again) {
  if (error.code != ErrorCode::NotFound || !again || exchange->is_caught_up()) return fail(error);
  return on_loop(services, exchange, [&services, exchange, again] {
    return after_catch_up(services, exchange, [exchange, again] {
      exchange->set_caught_up();
      return again(exchange);
    });
  });
}

Reply answer_job(const Services& services, const ExchangePtr& exchange, int status,
                 const std::string& name) {
  return on_worker(services, exchange, [&services, status, name](const ExchangePtr& e) -> Reply {
    DK_ASSIGN(const auto job, state::require_job(services.store.reader(), name));
    return answer_stored(e, status, job);
  });
}

Response answer_stored(const ExchangePtr& exchange, int status, const model::Job& job) {
  const auto visible = state::redacted(exchange->grant(), job);
  exchange->add_header("ETag", make_etag(job.revision));
  return Response::json(status, model::to_json(visible ? *visible : job));
}

Result<model::Execution> require_execution(const Services& services, const model::Job& job,
                                           const std::string& id) {
  DK_ASSIGN(auto run, state::find_execution(*services.store.snapshot(), job, id));
  if (!run && whole_number<std::int64_t>(id).value_or(0) > 0)
    return fail(ErrorCode::NotFound, "execution of run " + id + " not found");
  if (!run) return fail(ErrorCode::NotFound, "execution " + id + " not found");
  return std::move(*run);
}

Reply find_run(const Services& services, const ExchangePtr& exchange, OnExecution found) {
  RouteHandler again;
  if (exchange->request().method != net::Method::Get)
    again = [&services, found](const ExchangePtr& e) { return find_run(services, e, found); };
  return on_worker(
      services, exchange, [&services, found = std::move(found), again](const ExchangePtr& e) {
        auto job = state::require_job(services.store.reader(), e->parameter(0));
        if (!job) return retry_if_missing(services, e, job.error(), again);
        auto run = require_execution(services, *job, e->parameter(1));
        if (!run) return retry_if_missing(services, e, run.error(), again);
        return on_loop(services, e,
                       [e, found, job = std::move(*job), run = std::move(*run)]() mutable {
                         return found(e, std::move(job), std::move(run));
                       });
      });
}

}  // namespace dkron::api
