// Messages for the incoming webhooks of Slack and Discord. Pure functions.
#pragma once

#include <string>
#include <string_view>

#include "domain/config/sections/read_alerts.h"
#include "extensions/notify/notifications.h"

namespace dkron::notify {

// Escapes text so that it neither mentions anybody nor ends its code block.
std::string slack_text(std::string_view text);

// The JSON body of the request. `service` is not None.
std::string chat_body(config::ChatService service, const Report& report);

}  // namespace dkron::notify
