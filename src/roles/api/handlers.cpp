#include "roles/api/handlers.h"

#include "core/state/access/job_access.h"
#include "core/state/views.h"
#include "domain/model/jobs/job_json.h"

namespace dkron::api {

RouteHandler loop_handler(const Services& services, Handler handler) {
  return [&services, handler](const ExchangePtr& exchange) { handler(services, exchange); };
}

RouteHandler worker_handler(const Services& services, Handler handler) {
  return [&services, handler](const ExchangePtr& exchange) {
    on_worker(services, exchange, loop_handler(services, handler));
  };
}

void on_worker(const Services& services, const ExchangePtr& exchange,
               std::function<void(ExchangePtr)> work) {
  const bool accepted =
      services.workers.try_post([exchange, work = std::move(work)] { work(exchange); });
  if (!accepted)
    exchange->error(
        503,
        "the server is overloaded: too many requests are waiting for the store. Try again later");
}

// A write that has been committed must not be answered with 503, even if the workers are busy.
void respond_about_jobs(const Services& services, const ExchangePtr& exchange, std::size_t jobs,
                        const Task& respond) {
  if (jobs <= exchange->grant().principal().names_per_turn() || !services.workers.try_post(respond))
    respond();
}

state::OnDone respond_when_done(const ExchangePtr& exchange) {
  return [exchange](const Result<void>& done) {
    if (done) return exchange->json(200, "{}");
    exchange->error(done.error());
  };
}

void after_check(const Services& services, const ExchangePtr& exchange, bool needs_store,
                 std::function<Result<void>(const store::Reader&)> check, Task proceed) {
  if (!needs_store) {
    const auto allowed = check(services.store.reader());
    return allowed ? proceed() : exchange->error(allowed.error());
  }
  on_worker(
      services, exchange,
      [&services, check = std::move(check), proceed = std::move(proceed)](const ExchangePtr& e) {
        const auto allowed = check(services.store.reader());
        allowed ? services.loop.post(proceed) : e->error(allowed.error());
      });
}

std::optional<model::Job> read_job(const Services& services, const ExchangePtr& exchange,
                                   const std::string& name, const RouteHandler& again) {
  auto job = state::find_job(services.store.reader(), name);
  if (!job) {
    exchange->error(job.error());
    return std::nullopt;
  }
  if (!*job) {
    answer_missing(services, exchange, "job " + name, again);
    return std::nullopt;
  }
  return std::move(**job);
}

void answer_missing(const Services& services, const ExchangePtr& exchange, const std::string& what,
                    const RouteHandler& again) {
  if (!again || exchange->is_caught_up()) return exchange->error(404, what + " not found");
  services.loop.post([&services, exchange, again] {
    services.status.catch_up([exchange, again](const Result<void>& caught_up) {
      if (!caught_up) return exchange->error(caught_up.error());
      exchange->set_caught_up();
      again(exchange);
    });
  });
}

void answer_job(const Services& services, const ExchangePtr& exchange, int status,
                const std::string& name) {
  on_worker(services, exchange, [&services, status, name](const ExchangePtr& e) {
    const auto job = read_job(services, e, name);
    if (!job) return;
    answer_stored(e, status, *job);
  });
}

void answer_stored(const ExchangePtr& exchange, int status, const model::Job& job) {
  const auto visible = state::redacted(exchange->grant(), job);
  exchange->add_header("ETag", make_etag(job.revision));
  exchange->json(status, model::to_json(visible ? *visible : job));
}

void find_run(const Services& services, const ExchangePtr& exchange, OnExecution found) {
  RouteHandler again;
  if (exchange->request().method != net::Method::Get)
    again = [&services, found](const ExchangePtr& e) { find_run(services, e, found); };
  on_worker(services, exchange, [&services, found = std::move(found), again](const ExchangePtr& e) {
    auto job = read_job(services, e, e->parameter(0), again);
    if (!job) return;
    auto run = state::find_execution(*services.store.snapshot(), *job, e->parameter(1));
    if (!run) {
      e->error(run.error());
    } else if (!*run) {
      answer_missing(services, e, "execution " + e->parameter(1), again);
    } else {
      services.loop.post([e, found, job = std::move(*job), run = std::move(**run)]() mutable {
        found(e, std::move(job), std::move(run));
      });
    }
  });
}

}  // namespace dkron::api
