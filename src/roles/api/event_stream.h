// Answers of the type text/event-stream (server-sent events, HTML standard 9.2).
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "roles/api/response.h"

namespace dkron::api {

// `json` must be on one line.
std::string event_text(std::string_view type, std::string_view json);

// The events that are written to `stream`, now and later. See Response::stream() for `on_open`.
Response answer_events(std::shared_ptr<net::BodyStream> stream, Task on_open);

}  // namespace dkron::api
