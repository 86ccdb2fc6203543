#include "roles/api/cluster/region_routes.h"

#include "domain/model/rows.h"
#include "roles/api/cluster/body_fields.h"

namespace dkron::api {
namespace {

using cluster::RegionStatus;

constexpr std::size_t kSwitchBodyLimitBytes = 4'096;
constexpr std::size_t kJobsInRegionStatus = 10;

boost::json::value lag_json(const std::optional<Duration>& lag) {
  return lag ? boost::json::value(to_seconds(std::chrono::ceil<milliseconds>(*lag))) : nullptr;
}

boost::json::object sample_json(const cluster::JobSample& jobs, const auth::Principal& caller,
                                std::size_t limit) {
  boost::json::array examples;
  for (const std::string& job : jobs.examples) {
    if (examples.size() < limit && auth::may(caller, auth::Capability::Read, job))
      examples.emplace_back(job);
  }
  return {{"count", jobs.count}, {"examples", std::move(examples)}};
}

void with_region_status(const Services& services, const ExchangePtr& exchange,
                        std::function<void(const RegionStatus&)> use) {
  if (services.regions == nullptr)
    return exchange->error(503, "this server is fenced or recovering; see `dkron status`");
  if (!services.status.health().has_state)
    return exchange->error(503, "this server has not joined a cluster yet");
  services.regions->check([exchange, use = std::move(use)](const Result<RegionStatus>& status) {
    status ? use(*status) : exchange->error(status.error());
  });
}

void get_regions(const Services& services, const ExchangePtr& exchange) {
  with_region_status(services, exchange, [exchange](const RegionStatus& status) {
    exchange->json(200,
                   boost::json::serialize(regions_json(status, exchange->grant().principal())));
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

void start_switch(const Services& services, const ExchangePtr& exchange,
                  const SwitchRequest& request, const RegionStatus& status) {
  const auto plan = plan_switch(status, request.region);
  if (!plan) return exchange->error(plan.error());
  const std::string body = boost::json::serialize(boost::json::object{
      {"from", status.active},
      {"to", request.region},
      {"changed", plan->is_change},
      {"dry_run", request.is_dry_run},
      {"text", plan->text},
      {"warnings", boost::json::value_from(plan->warnings)},
      {"jobs_without_node",
       sample_json(status.regions.at(request.region).jobs_without_node,
                   exchange->grant().principal(), cluster::RegionMonitor::kExampleJobs)}});
  const bool is_write = plan->is_change && !request.is_dry_run;
  exchange->audit().set_changed(is_write);
  if (!is_write) return exchange->json(200, body);
  store::Regions::Switch command;
  command.set_to(request.region);
  submit_and_respond<store::Regions::Switch>(
      services, exchange, state::Kind::SwitchRegion, command,
      [exchange, body](const auto&) { exchange->json(200, body); });
}

void post_switch(const Services& services, const ExchangePtr& exchange) {
  const auto request = read_switch_request(*exchange);
  if (!request) return exchange->error(request.error());
  exchange->audit().target = request->region;
  services.status.catch_up([&services, exchange, request](const Result<void>& caught_up) {
    if (!caught_up) return exchange->error(caught_up.error());
    with_region_status(services, exchange,
                       std::bind_front(start_switch, std::cref(services), exchange, *request));
  });
}

}  // namespace

boost::json::object regions_json(const RegionStatus& status, const auth::Principal& caller) {
  boost::json::array regions;
  for (const auto& [name, region] : status.regions) {
    boost::json::array servers;
    for (const cluster::RegionServer& server : region.servers) {
      servers.push_back(
          {{"name", server.name},
           {"voter", server.is_voter},
           {"status", server.status},
           {"can_decrypt", server.can_decrypt ? boost::json::value(*server.can_decrypt) : nullptr},
           {"lag_seconds", lag_json(server.lag)}});
    }
    const bool is_active = name == status.active;
    boost::json::object row{{"name", name},
                            {"role", is_active ? "active" : "standby"},
                            {"live_nodes", region.live_nodes},
                            {"problems", boost::json::value_from(region.problems)},
                            {"servers", std::move(servers)}};
    if (!is_active) {
      row["lag_seconds"] = lag_json(region.lag);
      row["failover_ready"] = region.problems.empty();
      row["jobs_without_node"] = sample_json(region.jobs_without_node, caller, kJobsInRegionStatus);
    }
    regions.push_back(std::move(row));
  }
  boost::json::object body{{"active", status.active}, {"regions", std::move(regions)}};
  if (const auto& unfinished = status.unfinished_switch) {
    body["switch"] = {{"to", unfinished->to()},
                      {"since", format_rfc3339(model::get_time(unfinished->since()))},
                      {"by", unfinished->by()}};
  }
  return body;
}

void add_region_routes(Router& router, const Services& services) {
  router.add(net::Method::Get, "/v1/regions", auth::kByPath, loop_handler(services, get_regions));
  router.add(net::Method::Post, "/v1/regions/switch", auth::kAdmin,
             loop_handler(services, post_switch), {.audit_kind = auth::AuditKind::Recovery});
}

}  // namespace dkron::api
