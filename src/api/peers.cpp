// The servers of the group, as the leader sees them.
//
// Dkron differs: the original tells of them by gRPC only, and not how they keep up.
#include "api/api.h"

namespace dkron::api {

void Api::add_peer_routes() {
  router_.add(net::Method::Get, "/v1/peers", [this](const ExchangePtr& exchange) {
    services_.cluster.peers([exchange](const auto& peers) { exchange->json(200, to_json(peers)); });
  });
}

}  // namespace dkron::api
