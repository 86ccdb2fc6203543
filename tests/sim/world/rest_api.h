// RestApi: the product's api::Api on a simulated server.
//
// The API needs a real loop and a real worker thread. They get work only while the simulation waits
// for them, so a request costs no virtual time until it writes, and a seed stays one history.
#pragma once

#include <memory>
#include <optional>

#include "lib/net/http/http.h"
#include "sim_server.h"

namespace dkron::sim::world {

class RestApi {
 public:
  explicit RestApi(SimServer& server);
  ~RestApi();

  // The response to any earlier request is dropped.
  void begin(net::Request request);
  // Continues the request, as far as the leader has responded to its writes.
  std::optional<net::Response> poll();

 private:
  class Backend;
  std::unique_ptr<Backend> backend_;
};

}  // namespace dkron::sim::world
