#include "domain/config/sections/read_alerts.h"

#include <re2/re2.h>

#include <algorithm>
#include <string>

#include "lib/base/text/boolean.h"
#include "lib/base/text/go_text.h"
#include "lib/base/try.h"

namespace dkron::config {
namespace {

constexpr std::size_t kFindingDestinationsLimit = 8;
constexpr std::size_t kUiUrlBytes = 256;

Result<void> check_finding_destination(const std::string& entry, const Notifications& settings) {
  static const RE2 kEmailAddress(R"([^\s@<>,;:/]+@[^\s@<>,;:/]+)");
  if (is_http_url(entry)) return {};
  if (entry == Notifications::kServersWebhook) {
    if (!settings.webhook.endpoint.empty()) return {};
    return undecodable("notify-findings", "is true, which requires webhook-endpoint");
  }
  if (!RE2::FullMatch(entry, kEmailAddress))
    return undecodable("notify-findings", "must list http or https URLs, email addresses or true");
  if (settings.mail_host.empty() || settings.mail_port == 0 || settings.mail_from.empty())
    return undecodable("notify-findings",
                       "has an email address, which requires mail-host, mail-port and mail-from");
  return {};
}

Result<void> read_finding_destinations(const List& entries, Notifications* out) {
  for (const std::string& text : entries) {
    std::string entry(go::trim_space(text));
    if (const auto is_on = parse_boolean(entry))
      entry = *is_on ? Notifications::kServersWebhook : "";
    if (entry.empty() || std::ranges::contains(out->findings, entry)) continue;
    DK_TRY(check_finding_destination(entry, *out));
    out->findings.push_back(entry);
  }
  if (out->findings.size() > kFindingDestinationsLimit)
    return undecodable("notify-findings", "can list at most 8 destinations");
  return {};
}

// Accepts the address as a browser shows it, too.
Result<std::string> read_ui_url(std::string url) {
  static const RE2 kPage("(/ui)?/*(#.*)?$");
  if (url.empty()) return url;
  RE2::Replace(&url, kPage, "");
  if (!is_http_url(url) || url.size() > kUiUrlBytes || url.find_first_of("@?<>|") != url.npos)
    return undecodable(
        "ui-url", "must be an http or https URL of up to 256 bytes, without a user or a query");
  return url;
}

}  // namespace

bool is_http_url(std::string_view text) {
  static const RE2 kUrl(R"((?i)https?://[^\s/?#]+\S*)");
  return RE2::FullMatch(std::string(text), kUrl);
}

ChatService chat_service_of(std::string_view url) {
  static const RE2 kSlack(R"((?i)https?://hooks\.slack(-gov)?\.com(:\d+)?/services/.+)");
  // With the suffix, Discord expects Slack's format.
  static const RE2 kDiscord(R"((?i)https?://(?:\w+\.)?discord(?:app)?\.com(?::\d+)?/api(?:/v\d+)?)"
                            R"(/webhooks/[^/]+/[^/?]+(/slack)?/?(?:\?.*)?)");
  std::string suffix;
  if (RE2::FullMatch(std::string(url), kDiscord, &suffix))
    return suffix.empty() ? ChatService::Discord : ChatService::Slack;
  return RE2::FullMatch(std::string(url), kSlack) ? ChatService::Slack : ChatService::None;
}

Result<void> read_alerts(const Settings& settings, Notifications* out) {
  DK_TRY(read_finding_destinations(settings.at("notify-findings"), out));
  DK_ASSIGN(out->ui_url, read_ui_url(settings.at("ui-url").back()));
  out->heartbeat_url = settings.at("heartbeat-url").back();
  if (!out->heartbeat_url.empty() && !is_http_url(out->heartbeat_url))
    return undecodable("heartbeat-url", "must be an http or https URL");
  static const RE2 kClusterName(R"([\w.-]{0,64})");
  out->cluster_name = settings.at("cluster-name").back();
  if (!RE2::FullMatch(out->cluster_name, kClusterName))
    return undecodable("cluster-name", "can have up to 64 letters, digits, periods, _ and -");
  const auto digest = read_duration(settings.at("notify-digest").back());
  if (!digest || (*digest != Duration(0) && (*digest < seconds(1) || *digest > hours(1))))
    return undecodable("notify-digest", "must be 0, or a duration from 1s to 1h");
  out->digest = *digest;
  return {};
}

}  // namespace dkron::config
