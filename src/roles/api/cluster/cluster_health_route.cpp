// GET /v1/cluster/health. The status code is 200 whatever the state of the cluster is.
#include <boost/json.hpp>
#include <string>
#include <utility>

#include "coordination/recover/online/coordinator.h"
#include "core/archive/snapshot_files.h"
#include "core/state/cluster/scheduler_pause.h"
#include "core/state/views.h"
#include "lib/base/paths.h"
#include "roles/api/cluster/cluster_health.h"
#include "roles/api/cluster/routes.h"

namespace dkron::api {
namespace {

const char* cluster_status_name(ClusterHealth::Status status) {
  if (status == ClusterHealth::Status::Healthy) return "healthy";
  return status == ClusterHealth::Status::Degraded ? "degraded" : "no_leader";
}

std::string cluster_health_json(const ClusterFacts& facts, const std::string& node_name) {
  ClusterHealth health = assess_cluster(facts);
  health.warnings.insert(health.warnings.end(), facts.security_warnings.begin(),
                         facts.security_warnings.end());
  boost::json::array servers;
  for (const ServerHealth& server : health.servers) {
    boost::json::object row{{"name", server.name},
                            {"status", server.status},
                            {"voter", server.is_voter},
                            {"version", server.version}};
    if (server.lag_entries) row["lag_entries"] = *server.lag_entries;
    servers.push_back(std::move(row));
  }
  boost::json::object body{{"status", cluster_status_name(health.status)},
                           {"answered_by", node_name},
                           {"leader", health.leader},
                           {"failure_tolerance", health.failure_tolerance},
                           {"scheduler_paused", facts.scheduler_pause.has_value()},
                           {"drained_nodes", boost::json::value_from(facts.drained_nodes)},
                           {"servers", std::move(servers)},
                           {"issues", boost::json::value_from(health.issues)},
                           {"warnings", boost::json::value_from(health.warnings)}};
  if (facts.last_snapshot) body["last_snapshot_at"] = format_rfc3339(*facts.last_snapshot);
  return boost::json::serialize(body);
}

// Rows that cannot be read are left out: the report matters most on a damaged server.
void add_operator_state(const store::Reader& reader, ClusterFacts* facts) {
  if (const auto pause = state::read_scheduler_pause(reader); pause && *pause)
    facts->scheduler_pause = state::describe(**pause);
  if (const auto drained = state::read_drained_nodes(reader)) {
    for (const store::DrainedNode& node : drained->list()) facts->drained_nodes.insert(node.name());
  }
}

void add_fencing(const recover::Coordinator& recovery, ClusterFacts* facts) {
  facts->is_fenced = recovery.standing().fenced_by != 0;
  for (const store::FencedServer& server : recovery.fenced_servers())
    facts->fenced_servers.push_back(server.name());
}

}  // namespace

void add_cluster_health_route(Router& router, const Services& services) {
  const Guard& guard = router.guard();
  router.add(net::Method::Get, "/v1/cluster/health", auth::kByPath,
             [&services, &guard](const ExchangePtr& exchange) {
               services.cluster.peers([&services, &guard,
                                       exchange](const model::RaftConfiguration& peers) {
                 ClusterFacts facts{peers, services.cluster.members(), services.cluster.versions()};
                 facts.are_snapshots_failing = services.snapshots.are_failing();
                 facts.last_snapshot = services.snapshots.last_upload();
                 facts.security_warnings = guard.access().warnings();
                 if (services.recovery != nullptr) add_fencing(*services.recovery, &facts);
                 on_worker(services, exchange,
                           [&services, facts = std::move(facts)](const ExchangePtr& e) mutable {
                             if (const auto newest =
                                     archive::newest_snapshot(services.snapshots.directory)) {
                               facts.last_snapshot = newest->written_at;
                               facts.are_snapshots_only_local =
                                   !services.snapshots.has_command &&
                                   is_inside_directory(newest->path, services.data_directory);
                             }
                             add_operator_state(services.store.reader(), &facts);
                             e->json(200, cluster_health_json(facts, services.node_name));
                           });
               });
             });
}

}  // namespace dkron::api
