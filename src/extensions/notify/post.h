// The HTTP requests of all notifications: how they are made and signed, and what their responses
// mean. No error or response shows more of a URL than its scheme and host.
//
// Pure functions; sending the resulting Notification blocks.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "extensions/notify/notifications.h"
#include "lib/net/http/http_client.h"

namespace dkron::notify {

struct HttpCall {
  net::FetchOptions request;
  std::vector<std::string> signing_keys{};
  std::string id{};                    // Is signed with the body.
  std::vector<std::string> secrets{};  // Masked in the response, as the long parts of the URL are.
  bool echoes_message = false;         // The body of a successful response is not worth showing.
  Duration least_retry_pause{0};
  // Texts by which a response with status 400 says that the address or the key is not valid.
  std::vector<std::string_view> revocation_texts{};
};

HttpCall make_get(std::string url, Duration limit);
// Ignores the payload of `hook`. A call to discord.com is adapted as below.
HttpCall make_post(const config::Webhook& hook, std::string body, std::string id);

// Discord confirms that it has saved a message only with wait=true, and its default API version
// gives Retry-After in milliseconds.
void adapt_to_discord(HttpCall* call);

// `what` and `destination` are those of the Notification.
Notification http_notification(const std::string& what, std::string destination, HttpCall call);

}  // namespace dkron::notify
