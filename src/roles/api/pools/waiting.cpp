// GET /v1/waiting: the attempts that wait for a slot, by priority and then by age.
#include <algorithm>
#include <tuple>

#include "core/state/changes.h"
#include "core/state/reasons.h"
#include "core/state/runs/open_run.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/text/json_writer.h"
#include "roles/api/paging.h"
#include "roles/api/pools/wait_causes.h"
#include "roles/api/routes.h"

namespace dkron::api {
namespace {

constexpr std::uint64_t kWaitingPageLength = 100;  // Without `_end`.
constexpr std::uint64_t kWaitingPageLimit = 1'000;

struct WaitingAttempt {
  std::uint64_t uid = 0;
  std::int64_t group = 0;
  std::uint32_t attempt = 0;
  store::OpenGroup::Kind kind{};
  std::string pool;
  Instant since;
  Instant scheduled_at;
  store::LedgerRow::Reason obstacle{};
  bool yields = false;
  std::string job{};  // Empty if the caller may not read it.
  std::uint32_t priority = 0;
};

// The attempts of one job must be adjacent.
Result<void> add_readable_jobs(const store::Reader& reader, const auth::Grant& grant,
                               std::vector<WaitingAttempt>* attempts) {
  const WaitingAttempt* previous = nullptr;
  for (WaitingAttempt& one : *attempts) {
    if (previous != nullptr && previous->uid == one.uid) {
      one.job = previous->job;
      one.priority = previous->priority;
      continue;
    }
    previous = &one;
    DK_ASSIGN(const auto name, reader.get(store::keys::name_of(one.uid)));
    if (!name || !grant.allows(auth::Capability::Read, *name)) continue;
    DK_ASSIGN(const auto job, state::find_job_definition(reader, *name));
    one.job = *name;
    one.priority = job ? job->priority : 0;
  }
  return {};
}

Result<std::vector<WaitingAttempt>> list_waiting(const store::Reader& reader,
                                                 const Exchange& exchange) {
  std::vector<WaitingAttempt> attempts;
  std::uint64_t uid = 0;
  if (const std::string name(exchange.query("job")); !name.empty()) {
    DK_ASSIGN(const auto job, state::find_job(reader, name));
    if (!job) return attempts;
    uid = job->uid;
  }
  const std::string_view pool = exchange.query("pool");
  const auto add = [&](const store::OpenGroup& run, const store::Target& target,
                       store::LedgerRow::Reason obstacle) {
    if (!pool.empty() && target.pool() != pool) return;
    attempts.push_back({run.uid(), run.group(), target.attempt(), run.kind(), target.pool(),
                        model::get_time(target.waiting_since()),
                        run.has_scheduled_at() ? model::get_time(run.scheduled_at()) : Instant(),
                        obstacle, state::yields_to_regular_runs(run)});
  };
  DK_TRY(visit_waiting_attempts(reader, uid, add));
  DK_TRY(add_readable_jobs(reader, exchange.grant(), &attempts));
  std::erase_if(attempts, [](const WaitingAttempt& one) { return one.job.empty(); });
  std::ranges::sort(attempts, [](const WaitingAttempt& a, const WaitingAttempt& b) {
    return std::tie(a.yields, b.priority, a.since, a.uid, a.group, a.attempt) <
           std::tie(b.yields, a.priority, b.since, b.uid, b.group, b.attempt);
  });
  return attempts;
}

Reply get_waiting(const Services& services, const ExchangePtr& exchange) {
  const Page page = read_page(*exchange, kWaitingPageLength);
  if (page.length() > kWaitingPageLimit)
    return invalid("a page has at most 1000 attempts; use a smaller _end");
  const auto reader = services.store.snapshot();
  DK_ASSIGN(const auto attempts, list_waiting(*reader, *exchange));
  DK_ASSIGN(const auto causes, attempts.empty() ? WaitCauses() : WaitCauses::read(*reader));
  auto json = JsonWriter::array();
  for (std::uint64_t i = page.start; i < page.end && i < attempts.size(); ++i) {
    const WaitingAttempt& one = attempts[i];
    json.begin_object().field("job_name", one.job).field("group_id", std::to_string(one.group));
    json.field("attempt", one.attempt).field("kind", run_kind_name(one.kind));
    json.field("pool", one.pool).field("priority", one.priority);
    json.field("reason", state::reason_name(causes.reason(one.pool, one.obstacle)));
    json.field("waiting_since", one.since).field_if_set("scheduled_at", one.scheduled_at).end();
  }
  exchange->add_header("X-Total-Count", std::to_string(attempts.size()));
  return Response::json(200, json.take());
}

}  // namespace

void add_waiting_route(Router& router, const Services& services) {
  router.add(net::Method::Get, "/v1/waiting", auth::on_some_jobs(auth::Capability::Read),
             worker_handler(services, get_waiting));
}

}  // namespace dkron::api
