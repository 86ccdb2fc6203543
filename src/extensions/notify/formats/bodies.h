// The JSON body of an alert for each receiver, within that receiver's limits. Whatever a job has
// written stays text. Pure functions.
#pragma once

#include <string>

#include "extensions/notify/formats/alert_text.h"

namespace dkron::notify {

std::string slack_alert(const AlertText& alert);
std::string discord_alert(const AlertText& alert);
std::string mattermost_alert(const AlertText& alert);
std::string teams_alert(const AlertText& alert, const store::AlertMessage& message);
std::string ntfy_alert(const AlertText& alert, const store::AlertMessage& message,
                       const std::string& topic);

std::string pagerduty_alert(const AlertText& alert, const store::AlertMessage& message,
                            const std::string& routing_key);
std::string alertmanager_alert(const AlertText& alert, const store::AlertMessage& message);

// The default body, if the template is empty or fails for this message.
std::string webhook_alert(const AlertText& alert, const store::AlertMessage& message,
                          const std::string& body_template);

}  // namespace dkron::notify
