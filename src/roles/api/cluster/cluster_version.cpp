// The cluster version, and the nodes that keep it from rising.
#include "lib/base/text/json_writer.h"
#include "roles/api/cluster/routes.h"

namespace dkron::api {
namespace {

Reply get_cluster_version(const Services& services, const ExchangePtr&) {
  const model::ClusterVersions versions = services.cluster.versions();
  auto json = JsonWriter::object();
  json.field("cluster_version", versions.committed);
  json.field("max_cluster_version", versions.supported).key("nodes").begin_array();
  for (const model::NodeVersion& node : versions.nodes) {
    json.begin_object().field("name", node.name).field("server", node.is_server);
    json.field("alive", node.is_alive).field("max_cluster_version", node.max_cluster_version);
    json.field("version", node.version).end();
  }
  return Response::json(200, json.take());
}

}  // namespace

void add_cluster_version_route(Router& router, const Services& services) {
  router.add(net::Method::Get, "/v1/cluster/version", auth::kByPath,
             loop_handler(services, get_cluster_version));
}

}  // namespace dkron::api
