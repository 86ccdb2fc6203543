#include "domain/alerts/address.h"

#include <re2/re2.h>

#include <algorithm>
#include <utility>

#include "domain/config/sections/read_alerts.h"
#include "domain/model/mail_addresses.h"
#include "lib/base/assert.h"
#include "lib/base/random.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "lib/net/http/http_url.h"
#include "lib/net/http/webhook_signature.h"

namespace dkron::alerts {
namespace {

constexpr std::size_t kRecipientsLimit = 50;
constexpr std::string_view kPagerDutyUrl = "https://events.pagerduty.com/v2/enqueue";
constexpr std::string_view kAlertmanagerPath = "/api/v2/alerts";

bool url_matches(std::string_view url, const std::string& pattern) {
  return RE2::FullMatch(std::string(url), RE2("(?i)https?://(?:[^/?#]*@)?(?:" + pattern + ")"));
}

Result<void> complete_recipients(std::string* url) {
  if (!url->starts_with(kMailScheme)) url->insert(0, kMailScheme);
  const auto recipients = model::parse_mail_addresses(url->substr(kMailScheme.size()));
  if (!recipients.invalid.empty() || recipients.valid.empty() ||
      recipients.valid.size() > kRecipientsLimit || url->find_first_of("/?") != url->npos)
    return invalid("an email destination needs 1 to 50 addresses, separated by commas");
  return {};
}

Result<void> complete_url(Format format, std::string* url) {
  if (format == Format::PagerDuty && url->empty()) *url = kPagerDutyUrl;
  if (!config::is_http_url(*url) || !net::check_url_syntax(*url) || net::url_host(*url).empty())
    return invalid("url must be an http or https URL, or email addresses");
  const bool has_no_path = url_matches(*url, "[^/?#]+/?");
  if (format == Format::Ntfy && !url_matches(*url, R"([^?#]+/[-\w]{1,64})"))
    return invalid("the URL of ntfy must end with the topic, as in https://ntfy.sh/TOPIC");
  if (format == Format::Alertmanager && has_no_path) {
    if (url->ends_with('/')) url->pop_back();
    url->append(kAlertmanagerPath);
  }
  return {};
}

Result<void> check_key(Format format, const std::string& key) {
  if (format == Format::PagerDuty && key.empty())
    return invalid("PagerDuty needs the integration key of a service; set key");
  if (key.empty()) return {};
  if (format == Format::Webhook) {
    const auto keys = net::parse_signing_secrets(key);
    return keys ? Result<void>() : invalid("key: " + keys.error().message);
  }
  if (format != Format::Ntfy && !tracks_incidents(format))
    return invalid("the format " + std::string(kFormatNames.at(std::size_t(format))) +
                   " takes no key");
  if (std::ranges::all_of(key, [](char c) { return c > ' ' && c < 0x7f; })) return {};
  return invalid("key must be printable ASCII without spaces");
}

Result<void> check_no_placeholder(const std::string& field, const std::string& value) {
  if (!RE2::PartialMatch(value, RE2(R"(\$\{\w+[^}]*\}|\{\{.*\}\}|^\$[A-Z_][A-Z0-9_]*$)")))
    return {};
  return invalid(field +
                 " contains a placeholder, but dkron does not expand variables; give the real "
                 "value, for example by passing the file through envsubst");
}

std::string secret_name_of(const store::Destination& destination) {
  return std::string(kSecretNamePrefix) + destination.name();
}

}  // namespace

Result<Format> parse_format(std::string_view name) {
  const auto found = std::ranges::find(kFormatNames, name);
  if (found != kFormatNames.end()) return static_cast<Format>(found - kFormatNames.begin());
  return invalid("unknown format " + go::quote(name.substr(0, 64)) + "; use one of " +
                 joined(kFormatNames));
}

Format format_of(const store::Destination& destination) {
  const auto format = parse_format(destination.format());
  DK_ASSERT(format.has_value());
  return *format;
}

Format detect_format(std::string_view url) {
  static constexpr std::pair<const char*, Format> kPatterns[] = {
      {R"([^/?#]+\.(?:logic\.azure\.(?:com|us)|powerplatform\.com|webhook\.office\.com))"
       R"((?::\d+)?/.*)",
       Format::Teams},
      {R"(events(?:\.eu)?\.pagerduty\.com/.*)", Format::PagerDuty},
      {R"(ntfy\.[^/?#]+/.*)", Format::Ntfy},
      {R"([^?#]+/api/v2/alerts|[^/?#]+:9093/?)", Format::Alertmanager},
      {R"([^?#]+/hooks/[a-z0-9]{26})", Format::Mattermost}};
  if (url.find("//") == url.npos && url.find('@') != url.npos) return Format::Email;
  const config::ChatService service = config::chat_service_of(url);
  if (service != config::ChatService::None)
    return service == config::ChatService::Slack ? Format::Slack : Format::Discord;
  for (const auto& [pattern, format] : kPatterns) {
    if (url_matches(url, pattern)) return format;
  }
  return Format::Webhook;
}

Result<store::DestinationAddress> complete_address(Format format,
                                                   store::DestinationAddress address) {
  if (address.url().size() > kUrlLimitBytes) return invalid("url must be at most 2048 bytes");
  if (address.key().size() > kKeyLimitBytes) return invalid("key must be at most 1024 bytes");
  DK_TRY(check_no_placeholder("url", address.url()));
  DK_TRY(check_no_placeholder("key", address.key()));
  DK_TRY(format == Format::Email ? complete_recipients(address.mutable_url())
                                 : complete_url(format, address.mutable_url()));
  DK_TRY(check_key(format, address.key()));
  return address;
}

void set_address(const secrets::Keyring& keys, const store::DestinationAddress& address,
                 store::Destination* destination) {
  DK_ASSERT(!destination->name().empty() && !address.url().empty());
  const std::string& url = address.url();
  destination->set_target(url.starts_with(kMailScheme) ? url.substr(kMailScheme.size())
                                                       : net::url_origin(url));
  destination->set_address_id(system_random().next() | 1U);
  destination->clear_plain_address();
  destination->clear_sealed_address();
  if (keys.is_empty()) {
    *destination->mutable_plain_address() = address;
  } else {
    *destination->mutable_sealed_address() =
        keys.seal(secret_name_of(*destination), address.SerializeAsString());
  }
}

Result<store::DestinationAddress> open_address(const secrets::Keyring& keys,
                                               const store::Destination& destination) {
  if (!destination.has_sealed_address()) return destination.plain_address();
  const auto bytes = keys.open(secret_name_of(destination), destination.sealed_address());
  if (store::DestinationAddress address; bytes && address.ParseFromString(*bytes)) return address;
  return fail(ErrorCode::Conflict, "this server cannot decrypt the address of destination " +
                                       destination.name() +
                                       (bytes ? "" : ": " + bytes.error().message));
}

}  // namespace dkron::alerts
