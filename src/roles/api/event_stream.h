// Answers of the type text/event-stream (server-sent events, HTML standard 9.2).
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "roles/api/exchange.h"

namespace dkron::api {

// `json` must be on one line.
std::string event_text(std::string_view type, std::string_view json);

// Answers with the events that are written to `stream`, now and later.
void answer_events(const std::shared_ptr<Exchange>& exchange,
                   std::shared_ptr<net::BodyStream> stream);

}  // namespace dkron::api
