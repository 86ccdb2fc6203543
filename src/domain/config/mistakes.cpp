#include "domain/config/mistakes.h"

#include <fmt/format.h>

#include <algorithm>

#include "domain/config/interfaces.h"
#include "domain/config/sections/read_alerts.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"

namespace dkron::config {
namespace {

void check_endpoint(std::string_view name, const std::string& url,
                    std::vector<std::string>* warnings) {
  const std::string lower = ascii_lower(url);
  if (!url.empty() && !lower.starts_with("http://") && !lower.starts_with("https://"))
    warnings->push_back(fmt::format("'{}' does not start with http:// or https://", name));
}

void check_webhook(std::string_view name, const Webhook& hook, std::string_view without_endpoint,
                   std::vector<std::string>* warnings) {
  check_endpoint(fmt::format("{}-endpoint", name), hook.endpoint, warnings);
  if (!hook.endpoint.empty() && hook.payload.empty() &&
      chat_service_of(hook.endpoint) == ChatService::None) {
    warnings->push_back(fmt::format(
        "'{0}-endpoint' is set but '{0}-payload' is not, so the webhook is never called", name));
  }
  if (hook.endpoint.empty() && (!hook.payload.empty() || !hook.headers.empty())) {
    warnings->push_back(fmt::format("'{0}-{1}' is set but '{0}-endpoint' is not, so {2}", name,
                                    hook.payload.empty() ? "headers" : "payload",
                                    without_endpoint));
  }
}

void check_mail(const Notifications& mail, std::vector<std::string>* warnings) {
  const auto lacks = [warnings](std::string_view given, std::string_view missing,
                                std::string_view effect = "no mail is sent") {
    warnings->push_back(fmt::format("'{}' is set but '{}' is not, so {}", given, missing, effect));
  };
  if (mail.mail_host.empty()) {
    const std::pair<std::string_view, bool> others[] = {
        {"mail-port", mail.mail_port != 0},
        {"mail-from", !mail.mail_from.empty()},
        {"mail-username", !mail.mail_username.empty()},
        {"mail-password", !mail.mail_password.empty()},
        {"mail-payload", !mail.mail_payload.empty()}};
    for (const auto& [name, is_set] : others) {
      if (is_set) return lacks(name, "mail-host");
    }
    return;
  }
  // A valid port has been split off, so only an IPv6 address still has a colon.
  const std::string host = mail.mail_host.substr(0, mail.mail_host.find('%'));
  if (host.find_first_of("/@ :[],") != std::string::npos && !IpAddress::parse(host))
    warnings->emplace_back(
        "'mail-host' must be a host name or host:port with a numeric port, or no mail is sent");
  if (mail.mail_port == 0) lacks("mail-host", "mail-port");
  if (mail.mail_from.empty()) lacks("mail-host", "mail-from");
  if (mail.mail_username.empty() && !mail.mail_password.empty())
    lacks("mail-password", "mail-username", "mail is sent without logging in");
  if (!mail.mail_username.empty() && mail.mail_password.empty())
    lacks("mail-username", "mail-password", "the login will probably fail");
}

}  // namespace

void warn_of_missing_unit(std::string_view name, const std::string& text,
                          std::vector<std::string>* warnings) {
  const Duration time = read_duration(text).value_or(Duration(0));
  if (!is_bare_number(text) || time == Duration(0)) return;
  const auto as_seconds = parse_duration(text + "s");
  const bool is_seconds = as_seconds == time;
  warnings->push_back(
      fmt::format("'{}' has no unit, so {} is read as {}; add a unit, as in {}{}", name, text,
                  is_seconds ? "seconds" : "nanoseconds", format_duration(time),
                  is_seconds || !as_seconds ? "" : ", or " + text + "s if you mean seconds"));
}

void warn_of_literal_values(const Settings& settings, std::vector<std::string>* warnings) {
  for (const std::string_view name :
       {"node-name", "datacenter", "region", "data-dir", "job-dir", "rescue-dir"}) {
    const std::string& value = settings.at(name).back();
    if (go::trim_space(value) != value)
      warnings->push_back(
          fmt::format("'{}' starts or ends with a blank: {}", name, go::quote(value)));
    // The reader of a dotenv file has already reported its variables.
    const auto reports_it = [text = fmt::format("'{}' is taken literally", name)](
                                const auto& warning) { return warning.contains(text); };
    if ((value.starts_with("~/") || value.starts_with("$HOME") || value.find("${") != value.npos) &&
        std::ranges::none_of(*warnings, reports_it)) {
      warnings->push_back(
          fmt::format("'{}' is used as written, because ~ and variables are not expanded: {}", name,
                      go::quote(value)));
    }
  }
  for (const std::string_view name : {"http-addr", "bind-addr", "advertise-addr"}) {
    const std::string& value = settings.at(name).back();
    if (value != "0" && go::parse_int(value))
      warnings->push_back(
          fmt::format("'{}' is read as a host; for a port, write :{}", name, value));
  }
}

void warn_of_incomplete_notifications(const Notifications& settings,
                                      std::vector<std::string>* warnings) {
  check_webhook("webhook", settings.webhook, "only jobs with notify_webhook call a webhook",
                warnings);
  check_webhook("pre-webhook", settings.pre_webhook, "the webhook is never called", warnings);
  check_endpoint("cronitor-endpoint", settings.cronitor_endpoint, warnings);
  check_mail(settings, warnings);
}

}  // namespace dkron::config
