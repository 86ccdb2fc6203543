#include "roles/api/event_stream.h"

#include <utility>

namespace dkron::api {

std::string event_text(std::string_view type, std::string_view json) {
  std::string text = "event: ";
  return text.append(type).append("\ndata: ").append(json).append("\n\n");
}

Response answer_events(std::shared_ptr<net::BodyStream> stream, Task on_open) {
  net::Headers headers{{"Content-Type", "text/event-stream"},
                       {"Cache-Control", "no-store"},
                       {"X-Accel-Buffering", "no"}};  // nginx passes each event on at once.
  return Response::stream(std::move(headers), std::move(stream), std::move(on_open));
}

}  // namespace dkron::api
