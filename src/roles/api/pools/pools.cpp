// /v1/pools: named limits on the runs of jobs.
#include "core/state/pools/pools.h"

#include "core/state/command_table.h"
#include "core/state/pools/pool_fields.h"
#include "domain/model/rows.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "roles/api/cluster/body_fields.h"
#include "roles/api/jobs/dry_run.h"
#include "roles/api/routes.h"

namespace dkron::api {
namespace {

constexpr std::size_t kPoolBodyLimitBytes = 4'096;

std::string pool_json(const store::Pool& pool, const state::PoolUsage& usage) {
  auto json = JsonWriter::object();
  json.field("name", pool.name()).field("max_running", pool.max_running());
  json.field("max_starts_per_second", RawJson{state::start_rate_text(pool)});
  json.field("max_wait", state::max_wait_of(pool)).field("jobs", pool.jobs());
  json.field("running", usage.running).field("waiting", usage.waiting);
  json.field("changed_at", model::get_time(pool.changed_at()));
  json.field("changed_by", pool.changed_by());
  if (pool.has_pause()) {
    json.key("pause").begin_object().field("since", model::get_time(pool.pause().since()));
    json.field("by", pool.pause().by()).end();
  }
  return json.take();
}

Result<store::Pool> read_pool_request(const Exchange& exchange) {
  if (exchange.request().body.size() > kPoolBodyLimitBytes)
    return fail(ErrorCode::TooLarge, "a pool must be at most 4 KiB");
  if (exchange.request().body.empty())
    return invalid(R"(the body must be a JSON object, such as {"max_running": 10})");
  return state::parse_pool(exchange.parameter(0), exchange.request().body);
}

Reply get_pools(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(const auto pools, state::list_pools(services.store.reader()));
  DK_ASSIGN(auto usage, state::read_slot_usage(services.store.reader()));
  auto json = JsonWriter::array();
  for (const store::Pool& pool : pools) {
    const auth::Action read{auth::kByPath, bit(auth::Verb::Read), "/v1/pools/" + pool.name()};
    if (!auth::authorize(exchange->grant().shared_principal(), read)) continue;
    json.value(RawJson{pool_json(pool, usage.pools[pool.name()])});
  }
  return Response::json(200, json.take());
}

Reply get_pool(const Services& services, const ExchangePtr& exchange) {
  const std::string& name = exchange->parameter(0);
  DK_ASSIGN(const auto pool, state::find_pool(services.store.reader(), name));
  if (!pool) return fail(ErrorCode::NotFound, "pool " + name + " not found");
  DK_ASSIGN(auto usage, state::read_slot_usage(services.store.reader()));
  return Response::json(200, pool_json(*pool, usage.pools[name]));
}

Result<void> check_pool_change(const store::Reader& reader, const store::Pool& pool,
                               std::string_view body) {
  DK_ASSIGN(const auto stored, state::find_pool(reader, pool.name()));
  if (!stored) return state::check_removed_limits(pool.name(), body, nullptr);
  if (state::check_removed_limits(pool.name(), body, &*stored, true)) return {};
  DK_ASSIGN(auto usage, state::read_slot_usage(reader));
  return state::check_removed_limits(pool.name(), body, &*stored,
                                     usage.pools[pool.name()].waiting > 0);
}

// Continues on the main loop.
template <class Next>
Reply review_pool(const Services& services, const ExchangePtr& exchange, const store::Pool& pool,
                  Next next) {
  const auto check = [&store = services.store, exchange, pool] {
    return check_pool_change(store.reader(), pool, exchange->request().body);
  };
  return compute(services, exchange, true, check,
                 [next = std::move(next)](const Result<void>& checked) -> Reply {
                   DK_TRY(checked);
                   return next();
                 });
}

Reply put_pool(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(const auto pool, read_pool_request(*exchange));
  exchange->audit().detail = "max_running " + std::to_string(pool.max_running()) +
                             ", max_starts_per_second " + state::start_rate_text(pool) +
                             ", max_wait " + format_duration(state::max_wait_of(pool));
  const auto save = [&services, exchange, pool] {
    return submit_and_respond<store::Pool>(services, exchange, state::Kind::SetPool, pool,
                                           [&services, exchange](const auto&) {
                                             return worker_handler(services, get_pool)(exchange);
                                           });
  };
  return review_pool(services, exchange, pool, save);
}

Reply try_put_pool(const Services& services, const ExchangePtr& exchange) {
  DK_TRY(authorize_as(exchange, {auth::kByPath, bit(auth::Verb::Update),
                                 "/v1/pools/" + auth::as_one_segment(exchange->parameter(0))}));
  DK_ASSIGN(const auto pool, read_pool_request(*exchange));
  const state::Write write{state::Kind::SetPool, pool.SerializeAsString()};
  const auto answer = [&services, write] {
    return answer_dry_run(services, state::requirement_of(write.kind), {});
  };
  return review_pool(services, exchange, pool, answer);
}

template <bool kPaused>
Reply set_pool_paused(const Services& services, const ExchangePtr& exchange) {
  store::PausePoolCommand command;
  command.set_name(exchange->parameter(0));
  command.set_paused(kPaused);
  if (!model::validate_name(command.name())) return fail(ErrorCode::NotFound, "pool not found");
  DK_TRY(read_fields(*exchange, {}));
  return submit_and_respond<store::Pool>(services, exchange, state::Kind::PausePool, command,
                                         [&services, exchange](const store::Pool& changed) {
                                           exchange->audit().set_changed(!changed.name().empty());
                                           return worker_handler(services, get_pool)(exchange);
                                         });
}

Reply delete_pool(const Services& services, const ExchangePtr& exchange) {
  store::DeletePoolCommand command;
  command.set_name(exchange->parameter(0));
  // A name that is not UTF-8 cannot be put in a command.
  if (!model::validate_name(command.name())) return fail(ErrorCode::NotFound, "pool not found");
  return submit_and_respond<store::Pool>(services, exchange, state::Kind::DeletePool, command,
                                         [](const auto&) { return empty_object(); });
}

}  // namespace

void add_pool_routes(Router& router, const Services& services) {
  using net::Method;
  router.add(Method::Get, "/v1/pools", auth::kByPath, worker_handler(services, get_pools));
  router.add(Method::Get, "/v1/pools/:pool", auth::kByPath, worker_handler(services, get_pool));
  router.add(Method::Put, "/v1/pools/:pool", auth::kByPath, loop_handler(services, put_pool));
  router.add(Method::Put, "/v1/dry-run/pools/:pool", auth::kAuthenticated,
             loop_handler(services, try_put_pool), {.audit_kind = auth::AuditKind::Read});
  router.add(Method::Delete, "/v1/pools/:pool", auth::kByPath, loop_handler(services, delete_pool));
  router.add(Method::Post, "/v1/pools/:pool/pause", auth::kByPath,
             loop_handler(services, set_pool_paused<true>));
  router.add(Method::Post, "/v1/pools/:pool/resume", auth::kByPath,
             loop_handler(services, set_pool_paused<false>));
}

}  // namespace dkron::api
