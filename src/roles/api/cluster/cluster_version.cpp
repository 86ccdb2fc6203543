// The cluster version, and the nodes that keep it from rising.
#include <boost/json.hpp>

#include "roles/api/api.h"

namespace dkron::api {

void Api::add_cluster_version_route() {
  router_.add(
      net::Method::Get, "/v1/cluster/version", auth::kByPath, [this](const ExchangePtr& exchange) {
        const model::ClusterVersions versions = services_.cluster.versions();
        boost::json::array nodes;
        for (const model::NodeVersion& node : versions.nodes) {
          nodes.push_back(boost::json::object{{"name", node.name},
                                              {"server", node.is_server},
                                              {"alive", node.is_alive},
                                              {"max_cluster_version", node.max_cluster_version},
                                              {"version", node.version}});
        }
        exchange->json(200, boost::json::serialize(
                                boost::json::object{{"cluster_version", versions.committed},
                                                    {"max_cluster_version", versions.supported},
                                                    {"nodes", std::move(nodes)}}));
      });
}

}  // namespace dkron::api
