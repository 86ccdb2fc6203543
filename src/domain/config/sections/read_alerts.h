// The settings notify-findings, notify-digest, heartbeat-url, ui-url and cluster-name. Pure
// functions.
#pragma once

#include <cstdint>
#include <string_view>

#include "domain/config/merge.h"

namespace dkron::config {

// Call it once the settings of email and webhooks are read.
Result<void> read_alerts(const Settings& settings, Notifications* out);

bool is_http_url(std::string_view text);

// The services whose incoming webhooks get a message without a template.
enum class ChatService : std::uint8_t { None, Slack, Discord };
ChatService chat_service_of(std::string_view url);

}  // namespace dkron::config
