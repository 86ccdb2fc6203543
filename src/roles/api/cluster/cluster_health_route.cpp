// GET /v1/cluster/health and /v1/attention. The status code is 200 in any state of the cluster.
#include <boost/json.hpp>
#include <string>
#include <utility>

#include "coordination/cluster/health/assessment.h"
#include "core/archive/continuous/ranges_json.h"
#include "core/state/backup/records.h"
#include "core/state/cluster/scheduler_pause.h"
#include "core/state/views.h"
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

boost::json::array sites_json(const std::vector<cluster::SiteHealth>& sites) {
  boost::json::array rows;
  for (const cluster::SiteHealth& site : sites) {
    rows.push_back(
        {{"name", site.name}, {"voters", site.voters}, {"can_be_lost", site.can_be_lost}});
  }
  return rows;
}

void add_findings_json(const cluster::Findings& findings, const auth::Principal& caller,
                       boost::json::object* body) {
  for (const char* list : {"findings", "issues", "warnings"}) (*body)[list].emplace_array();
  for (const cluster::Finding& finding : findings) {
    body->at("findings").as_array().push_back(finding_json(finding, caller));
    const bool is_warning = finding.severity == cluster::Severity::Warning;
    body->at(is_warning ? "warnings" : "issues").as_array().emplace_back(finding.text());
  }
}

boost::json::object backup_status_json(const archive::BackupStatus& status) {
  boost::json::object body{{"location", status.location}, {"lag_seconds", status.lag / seconds(1)}};
  if (!status.timeline.empty()) body["timeline"] = status.timeline;
  archive::add_ranges_json(status.ranges, std::nullopt, &body);
  return body;
}

boost::json::object drill_record_json(const store::Drill& drill) {
  const Instant finished = Instant::from_unix_nanos(drill.finished_at_ns());
  const Duration length(drill.finished_at_ns() - drill.started_at_ns());
  boost::json::object body{{"node", drill.node()},
                           {"location", drill.location()},
                           {"finished_at", format_rfc3339(finished)},
                           {"duration_ms", length / milliseconds(1)}};
  if (drill.failure().empty()) {
    body["state_time"] = format_rfc3339(Instant::from_unix_nanos(drill.state_time_ns()));
  } else {
    body["failure"] = drill.failure();
  }
  return body;
}

void add_drills_json(const store::Reader& reader, boost::json::object* body) {
  const auto drills = state::read_message<store::Drills>(reader, state::kDrillsKey);
  if (drills && drills->has_last()) (*body)["last_drill"] = drill_record_json(drills->last());
  if (drills && drills->has_last_passed())
    (*body)["last_passed_drill"] = drill_record_json(drills->last_passed());
}

Result<boost::json::object> cluster_health_json(const Services& services, const Exchange& exchange,
                                                const ClusterFacts& facts) {
  const auth::Principal& caller = exchange.grant().principal();
  const ClusterHealth health = assess_cluster(facts);
  boost::json::array servers;
  for (const cluster::ServerHealth& server : health.servers) {
    boost::json::object row{{"name", server.name},
                            {"status", server.status},
                            {"voter", server.is_voter},
                            {"witness", server.placement.is_witness},
                            {"datacenter", server.placement.datacenter},
                            {"leader_priority", server.placement.leader_priority},
                            {"version", server.version}};
    if (server.lag_entries) row["lag_entries"] = *server.lag_entries;
    servers.push_back(std::move(row));
  }
  boost::json::object body{{"status", cluster_status_name(health.status)},
                           {"answered_by", services.node_name},
                           {"leader", health.leader},
                           {"failure_tolerance", health.failure_tolerance},
                           {"sites", sites_json(health.sites)},
                           {"scheduler_paused", facts.scheduler_pause.has_value()},
                           {"drained_nodes", boost::json::value_from(facts.drained_nodes)},
                           {"servers", std::move(servers)}};
  add_findings_json(health.findings, caller, &body);
  if (facts.regions && (facts.regions->regions.size() > 1 || facts.regions->unfinished_switch))
    body["federation"] = regions_json(*facts.regions, caller);
  if (facts.backup) body["backup"] = backup_status_json(*facts.backup);
  if (facts.last_snapshot) body["last_snapshot_at"] = format_rfc3339(*facts.last_snapshot);
  add_drills_json(services.store.reader(), &body);
  if (!exchange.flag("with_attention")) return body;
  // The findings matter most on a server that cannot read its jobs.
  if (auto attention = attention_json(services, exchange, health.findings)) {
    body["attention"] = std::move(*attention);
  } else {
    body["attention_error"] = attention.error().message;
  }
  return body;
}

Result<boost::json::object> filtered_attention_json(const Services& services,
                                                    const Exchange& exchange,
                                                    const ClusterFacts& facts) {
  const auto faults =
      find_filter_faults(exchange, services.store.reader(), {"limit", "pretty", "consistent"});
  if (!faults.empty()) return invalid(faults.front());
  return attention_json(services, exchange, assess_cluster(facts).findings);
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
void respond_with_facts(const Services& services, const ExchangePtr& exchange) {
  services.cluster.peers([&services, exchange](const model::RaftConfiguration& peers) {
    on_worker(
        services, exchange,
        [&services, facts = services.status.cluster_facts(peers)](const ExchangePtr& e) mutable {
          add_operator_state(services.store.reader(), &facts);
          const auto body = Render(services, *e, facts);
          if (!body) return e->error(body.error());
          e->json(200, boost::json::serialize(*body));
        });
  });
}

}  // namespace

void add_cluster_health_route(Router& router, const Services& services) {
  router.add(net::Method::Get, "/v1/cluster/health", auth::kByPath,
             loop_handler(services, respond_with_facts<cluster_health_json>));
  router.add(net::Method::Get, "/v1/attention", auth::on_some_jobs(auth::Capability::Read),
             loop_handler(services, respond_with_facts<filtered_attention_json>));
}

}  // namespace dkron::api
