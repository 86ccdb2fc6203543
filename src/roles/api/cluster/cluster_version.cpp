// The cluster version, and the nodes that keep it from rising.
#include <boost/json.hpp>

#include "roles/api/cluster/routes.h"

namespace dkron::api {
namespace {

void get_cluster_version(const Services& services, const ExchangePtr& exchange) {
  const model::ClusterVersions versions = services.cluster.versions();
  boost::json::array nodes;
  for (const model::NodeVersion& node : versions.nodes) {
    nodes.push_back(boost::json::object{{"name", node.name},
                                        {"server", node.is_server},
                                        {"alive", node.is_alive},
                                        {"max_cluster_version", node.max_cluster_version},
                                        {"version", node.version}});
  }
  exchange->json(
      200, boost::json::serialize(boost::json::object{{"cluster_version", versions.committed},
                                                      {"max_cluster_version", versions.supported},
                                                      {"nodes", std::move(nodes)}}));
}

}  // namespace

void add_cluster_version_route(Router& router, const Services& services) {
  router.add(net::Method::Get, "/v1/cluster/version", auth::kByPath,
             loop_handler(services, get_cluster_version));
}

}  // namespace dkron::api
