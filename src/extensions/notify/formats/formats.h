// What a stored destination is sent, in the format of its receiver. Pure functions; sending the
// result blocks.
#pragma once

#include <string>

#include "domain/alerts/address.h"
#include "extensions/notify/notifications.h"

namespace dkron::notify {

struct Envelope {
  const store::Destination& destination;
  const store::DestinationAddress& address;
  const store::AlertMessage& message;
  const config::Notifications& settings;  // For the mail server and the address of the web UI.
};

// An error means that this server lacks a setting, such as mail-host.
Result<Notification> compose_alert(const Envelope& envelope);

// Renders a webhook's template for sample messages.
Result<void> check_alert_template(const std::string& text);

}  // namespace dkron::notify
