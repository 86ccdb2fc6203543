#include "roles/api/cluster/region_routes.h"

#include <boost/json.hpp>

#include "domain/model/rows.h"
#include "lib/base/error_detail.h"
#include "lib/base/text/json_writer.h"
#include "roles/api/cluster/body_fields.h"

namespace dkron::api {
namespace {

using cluster::RegionStatus;

constexpr std::size_t kSwitchBodyLimitBytes = 4'096;
constexpr std::size_t kJobsInRegionStatus = 10;

// JsonWriter has no fractions. Clients have always received these in Boost's notation, as 1.5E0.
void write_lag(JsonWriter& json, const std::optional<Duration>& lag) {
  boost::json::value number;
  if (lag) number = to_seconds(std::chrono::ceil<milliseconds>(*lag));
  json.field("lag_seconds", RawJson{boost::json::serialize(number)});
}

void write_jobs_without_node(JsonWriter& json, const cluster::JobSample& jobs,
                             const auth::Principal& caller, std::size_t limit) {
  std::vector<std::string_view> examples;
  for (const std::string& job : jobs.examples) {
    if (examples.size() < limit && auth::may(caller, auth::Capability::Read, job))
      examples.emplace_back(job);
  }
  json.key("jobs_without_node").begin_object().field("count", jobs.count);
  json.field("examples", examples).end();
}

Reply with_region_status(const Services& services, const ExchangePtr& exchange,
                         std::function<Reply(const RegionStatus&)> use) {
  if (services.regions == nullptr) {
    return fail(ErrorCode::Unavailable, "this server is fenced or recovering; see `dkron status`",
                ErrorDetail::Fenced);
  }
  if (!services.status.health().has_state)
    return fail(ErrorCode::Unavailable, "this server has not joined a cluster yet");
  services.regions->check(on_success(exchange, std::move(use)));
  return Response::later();
}

Reply get_regions(const Services& services, const ExchangePtr& exchange) {
  return with_region_status(services, exchange, [exchange](const RegionStatus& status) {
    return Response::json(200, regions_json(status, exchange->grant().principal()));
  });
}

struct SwitchRequest {
  std::string region;
  bool is_dry_run = false;
};

Result<SwitchRequest> read_switch_request(const Exchange& exchange) {
  DK_TRY(check_no_parameters(exchange));
  if (exchange.request().body.size() > kSwitchBodyLimitBytes)
    return invalid("the body is longer than 4096 bytes");
  DK_ASSIGN(const auto fields, read_fields(exchange, {"region", "dry_run"}));
  DK_ASSIGN(const auto region, read_text_field(fields, "region"));
  DK_ASSIGN(const auto is_dry_run, read_bool_field(fields, "dry_run"));
  if (region.empty()) return invalid("region is required");
  return SwitchRequest{region, is_dry_run.value_or(false)};
}

Reply start_switch(const Services& services, const ExchangePtr& exchange,
                   const SwitchRequest& request, const RegionStatus& status) {
  DK_ASSIGN(const auto plan, plan_switch(status, request.region));
  auto json = JsonWriter::object();
  json.field("from", status.active).field("to", request.region).field("changed", plan.is_change);
  json.field("dry_run", request.is_dry_run).field("text", plan.text);
  json.field("warnings", plan.warnings);
  write_jobs_without_node(json, status.regions.at(request.region).jobs_without_node,
                          exchange->grant().principal(), cluster::RegionMonitor::kExampleJobs);
  const std::string body = json.take();
  const bool is_write = plan.is_change && !request.is_dry_run;
  exchange->audit().set_changed(is_write);
  if (!is_write) return Response::json(200, body);
  store::Regions::Switch command;
  command.set_to(request.region);
  return submit_and_respond<store::Regions::Switch>(
      services, exchange, state::Kind::SwitchRegion, command,
      [body](const auto&) { return Response::json(200, body); });
}

Reply post_switch(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(const auto request, read_switch_request(*exchange));
  exchange->audit().target = request.region;
  return after_catch_up(services, exchange, [&services, exchange, request] {
    return with_region_status(
        services, exchange, std::bind_front(start_switch, std::cref(services), exchange, request));
  });
}

}  // namespace

std::string regions_json(const RegionStatus& status, const auth::Principal& caller) {
  auto json = JsonWriter::object();
  json.field("active", status.active).key("regions").begin_array();
  for (const auto& [name, region] : status.regions) {
    const bool is_active = name == status.active;
    json.begin_object().field("name", name).field("role", is_active ? "active" : "standby");
    json.field("live_nodes", region.live_nodes).field("problems", region.problems);
    json.key("servers").begin_array();
    for (const cluster::RegionServer& server : region.servers) {
      json.begin_object().field("name", server.name).field("voter", server.is_voter);
      json.field("status", server.status).field("can_decrypt", server.can_decrypt);
      write_lag(json, server.lag);
      json.end();
    }
    json.end();
    if (!is_active) {
      write_lag(json, region.lag);
      json.field("failover_ready", region.problems.empty());
      write_jobs_without_node(json, region.jobs_without_node, caller, kJobsInRegionStatus);
    }
    json.end();
  }
  json.end();
  if (const auto& unfinished = status.unfinished_switch) {
    json.key("switch").begin_object().field("to", unfinished->to());
    json.field("since", model::get_time(unfinished->since())).field("by", unfinished->by());
  }
  return json.take();
}

void add_region_routes(Router& router, const Services& services) {
  router.add(net::Method::Get, "/v1/regions", auth::kByPath, loop_handler(services, get_regions));
  router.add(net::Method::Post, "/v1/regions/switch", auth::kAdmin,
             loop_handler(services, post_switch), {.audit_kind = auth::AuditKind::Recovery});
}

}  // namespace dkron::api
