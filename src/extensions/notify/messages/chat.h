// Messages for the incoming webhooks of Slack and Discord. Pure functions.
#pragma once

#include <boost/json/fwd.hpp>
#include <cstddef>
#include <string>
#include <string_view>

#include "domain/config/sections/read_alerts.h"
#include "extensions/notify/notifications.h"

namespace dkron::notify {

inline constexpr std::string_view kZeroWidthSpace = "\xE2\x80\x8B";
// Discord counts characters, and we count bytes.
inline constexpr std::size_t kDiscordContentLimit = 2'000;

// On new lines, or empty. The text does not contain a fence.
std::string code_block(const std::string& escaped);
std::string backslash_escaped(std::string_view text, std::string_view special);
std::string discord_text(std::string_view text);
// A message that mentions nobody.
boost::json::object discord_content(const std::string& content);
std::string with_slack_entities(std::string_view text);
// Escapes text so that it neither mentions anybody nor ends its code block.
std::string slack_text(std::string_view text);

// The JSON body of the request. `service` is not None.
std::string chat_body(config::ChatService service, const Report& report);

}  // namespace dkron::notify
