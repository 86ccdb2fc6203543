// Api: the REST API of a server. It owns the Router, to which each subject adds its routes
// (routes.h), and the feed of events. Main loop's thread; owned by agent/.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "roles/api/event_feed.h"
#include "roles/api/router.h"
#include "roles/api/services.h"

namespace dkron::api {

class Api {
 public:
  Api(Services services, Access access);

  void handle(net::Request request, net::Responder responder) {
    router_.handle(std::move(request), std::move(responder));
  }
  std::vector<std::pair<net::Method, std::string>> routes() const { return router_.routes(); }
  std::size_t body_limit(net::Method method, std::string_view path) const {
    return router_.body_limit(method, path);
  }
  EventFeed& events() { return events_; }

 private:
  Services services_;
  Guard guard_;
  Router router_;
  EventFeed events_;
};

}  // namespace dkron::api
