#include "roles/api/event_stream.h"

#include <utility>

namespace dkron::api {

std::string event_text(std::string_view type, std::string_view json) {
  std::string text = "event: ";
  return text.append(type).append("\ndata: ").append(json).append("\n\n");
}

void answer_events(const std::shared_ptr<Exchange>& exchange,
                   std::shared_ptr<net::BodyStream> stream) {
  net::Response response;
  response.headers = {{"Content-Type", "text/event-stream"},
                      {"Cache-Control", "no-store"},
                      {"X-Accel-Buffering", "no"}};  // nginx passes each event on at once.
  response.stream = std::move(stream);
  exchange->send(std::move(response));
}

}  // namespace dkron::api
