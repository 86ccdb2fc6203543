// GET /v1/cluster/health and /v1/attention. The status code is 200 in any state of the cluster.
#include <boost/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "coordination/cluster/health/assessment.h"
#include "core/archive/continuous/ranges_json.h"
#include "core/state/backup/records.h"
#include "core/state/cluster/scheduler_pause.h"
#include "core/state/views.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "roles/api/attention/attention_list.h"
#include "roles/api/cluster/finding_json.h"
#include "roles/api/cluster/region_routes.h"
#include "roles/api/cluster/routes.h"
#include "roles/api/jobs/job_query.h"

namespace dkron::api {
namespace {

using cluster::ClusterFacts;
using cluster::ClusterHealth;

const char* cluster_status_name(ClusterHealth::Status status) {
  if (status == ClusterHealth::Status::Healthy) return "healthy";
  return status == ClusterHealth::Status::Degraded ? "degraded" : "no_leader";
}

void write_sites(JsonWriter& json, const std::vector<cluster::SiteHealth>& sites) {
  json.key("sites").begin_array();
  for (const cluster::SiteHealth& site : sites) {
    json.begin_object().field("name", site.name).field("voters", site.voters);
    json.field("can_be_lost", site.can_be_lost).end();
  }
  json.end();
}

void write_servers(JsonWriter& json, const std::vector<cluster::ServerHealth>& servers) {
  json.key("servers").begin_array();
  for (const cluster::ServerHealth& server : servers) {
    json.begin_object().field("name", server.name).field("status", server.status);
    json.field("voter", server.is_voter).field("witness", server.placement.is_witness);
    json.field("datacenter", server.placement.datacenter);
    json.field("leader_priority", server.placement.leader_priority);
    json.field("version", server.version).field_if_set("lag_entries", server.lag_entries).end();
  }
  json.end();
}

void write_findings(JsonWriter& json, const cluster::Findings& findings,
                    const auth::Principal& caller) {
  std::vector<std::string> issues;
  std::vector<std::string> warnings;
  json.key("findings").begin_array();
  for (const cluster::Finding& finding : findings) {
    json.value(RawJson{finding_json(finding, caller).take()});
    (finding.severity == cluster::Severity::Warning ? warnings : issues).push_back(finding.text());
  }
  json.end().field("issues", issues).field("warnings", warnings);
}

void write_backup_status(JsonWriter& json, const archive::BackupStatus& status) {
  json.key("backup").begin_object().field("location", status.location);
  json.field("lag_seconds", status.lag / seconds(1)).field_if_set("timeline", status.timeline);
  boost::json::object ranges;
  archive::add_ranges_json(status.ranges, std::nullopt, &ranges);
  for (const auto& field : ranges)
    json.field(std::string_view(field.key()), RawJson{boost::json::serialize(field.value())});
  json.end();
}

void write_drill(JsonWriter& json, std::string_view name, const store::Drill& drill) {
  const Duration length(drill.finished_at_ns() - drill.started_at_ns());
  json.key(name).begin_object().field("node", drill.node()).field("location", drill.location());
  json.field("finished_at", Instant::from_unix_nanos(drill.finished_at_ns()));
  json.field("duration_ms", length / milliseconds(1));
  if (drill.failure().empty()) {
    json.field("state_time", Instant::from_unix_nanos(drill.state_time_ns()));
  } else {
    json.field("failure", drill.failure());
  }
  json.end();
}

void write_drills(JsonWriter& json, const store::Reader& reader) {
  const auto drills = state::read_message<store::Drills>(reader, state::kDrillsKey);
  if (drills && drills->has_last()) write_drill(json, "last_drill", drills->last());
  if (drills && drills->has_last_passed())
    write_drill(json, "last_passed_drill", drills->last_passed());
}

Result<std::string> cluster_health_json(const Services& services, const Exchange& exchange,
                                        const ClusterFacts& facts) {
  const auth::Principal& caller = exchange.grant().principal();
  const ClusterHealth health = assess_cluster(facts);
  auto json = JsonWriter::object();
  json.field("status", cluster_status_name(health.status)).field("answered_by", services.node_name);
  json.field("leader", health.leader).field("failure_tolerance", health.failure_tolerance);
  write_sites(json, health.sites);
  json.field("scheduler_paused", facts.scheduler_pause.has_value());
  json.field("drained_nodes", facts.drained_nodes);
  write_servers(json, health.servers);
  write_findings(json, health.findings, caller);
  if (facts.regions && (facts.regions->regions.size() > 1 || facts.regions->unfinished_switch))
    json.field("federation", RawJson{regions_json(*facts.regions, caller)});
  if (facts.backup) write_backup_status(json, *facts.backup);
  if (facts.last_snapshot) json.field("last_snapshot_at", *facts.last_snapshot);
  write_drills(json, services.store.reader());
  if (!exchange.flag("with_attention")) return json.take();
  // The findings matter most on a server that cannot read its jobs.
  if (const auto attention = attention_json(services, exchange, health.findings, facts.advice)) {
    json.field("attention", RawJson{*attention});
  } else {
    json.field("attention_error", attention.error().message);
  }
  return json.take();
}

Result<std::string> filtered_attention_json(const Services& services, const Exchange& exchange,
                                            const ClusterFacts& facts) {
  const auto faults =
      find_filter_faults(exchange, services.store.reader(), {"limit", "pretty", "consistent"});
  if (!faults.empty()) return invalid(faults.front());
  return attention_json(services, exchange, assess_cluster(facts).findings, facts.advice);
}

// Rows that cannot be read are left out: the report matters most on a damaged server.
void add_operator_state(const store::Reader& reader, ClusterFacts* facts) {
  if (const auto pause = state::read_scheduler_pause(reader); pause && *pause)
    facts->scheduler_pause = state::describe(**pause);
  if (const auto drained = state::read_drained_nodes(reader)) {
    for (const store::DrainedNode& node : drained->list()) facts->drained_nodes.insert(node.name());
  }
}

template <auto Render>
Reply respond_with_facts(const Services& services, const ExchangePtr& exchange) {
  const auto assess = [&services, exchange](const model::RaftConfiguration& peers) {
    return on_worker(services, exchange,
                     [&services, facts = services.status.cluster_facts(peers)](
                         const ExchangePtr& e) mutable -> Reply {
                       add_operator_state(services.store.reader(), &facts);
                       DK_ASSIGN(auto body, Render(services, *e, facts));
                       return Response::json(200, std::move(body));
                     });
  };
  services.cluster.peers(on_result(exchange, assess));
  return Response::later();
}

}  // namespace

void add_cluster_health_route(Router& router, const Services& services) {
  router.add(net::Method::Get, "/v1/cluster/health", auth::kByPath,
             loop_handler(services, respond_with_facts<cluster_health_json>));
  router.add(net::Method::Get, "/v1/attention", auth::on_some_jobs(auth::Capability::Read),
             loop_handler(services, respond_with_facts<filtered_attention_json>));
}

}  // namespace dkron::api
