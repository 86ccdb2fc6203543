#include "coordination/cluster/regions/setting_digests.h"

#include <re2/re2.h>

#include <set>
#include <vector>

#include "lib/base/text/lists.h"
#include "lib/net/tls/certificate_info.h"

namespace dkron::cluster {
namespace {

using SettingTexts = std::map<std::string, std::string>;

std::string presence_of(const std::string& credential) {
  return credential.empty() ? "" : "set";
}

std::string without_userinfo(std::string url) {
  static const RE2 kUserinfo("://[^/]*@");
  RE2::Replace(&url, kUserinfo, "://@");
  return url;
}

void add_webhook_texts(const std::string& name, const config::Webhook& hook, SettingTexts* texts) {
  std::set<std::string> headers;
  for (const auto& header : hook.headers) headers.insert(header.first);
  (*texts)[name + "-endpoint"] = without_userinfo(hook.endpoint);
  (*texts)[name + "-payload"] = hook.payload;
  (*texts)[name + "-headers"] = joined(headers);
}

SettingTexts notification_texts(const config::Config& config) {
  const config::Notifications& settings = config.notifications;
  SettingTexts texts{{"mail-host", settings.mail_host},
                     {"mail-port", std::to_string(settings.mail_port)},
                     {"mail-username", presence_of(settings.mail_username)},
                     {"mail-password", presence_of(settings.mail_password)},
                     {"mail-from", settings.mail_from},
                     {"mail-payload", settings.mail_payload},
                     {"mail-subject-prefix", settings.mail_subject_prefix},
                     {"cronitor-endpoint", without_userinfo(settings.cronitor_endpoint)},
                     {"webhook-secret", presence_of(settings.webhook.secret)},
                     {"webhook-notify-on", settings.webhook_notify_on}};
  std::string& findings = texts["notify-findings"];
  for (const std::string& entry : settings.findings) findings += without_userinfo(entry) + " ";
  texts["notify-digest"] = format_duration(settings.digest);
  texts["heartbeat-url"] = without_userinfo(settings.heartbeat_url);
  add_webhook_texts("webhook", settings.webhook, &texts);
  add_webhook_texts("pre-webhook", settings.pre_webhook, &texts);
  std::string& entries = texts["dkron-processor-*.yml"];
  for (const auto& [processor, file] : config.processor_files) {
    for (const auto& entry : file.entries)
      entries.append(processor).append("/" + entry.first + " ");
  }
  return texts;
}

SettingTexts backup_texts(const config::Config& config) {
  const config::Snapshots& settings = config.snapshots;
  const bool is_default = settings.directory == config.data_dir / "snapshots";
  return {{"snapshot-interval", format_duration(settings.interval)},
          {"snapshot-keep", std::to_string(settings.keep)},
          {"drill-interval", format_duration(settings.drill_interval)},
          {"snapshot-dir", is_default ? "" : without_userinfo(settings.directory / "")},
          {"snapshot-command", presence_of(settings.command)},
          {"snapshot-continuous", settings.is_continuous ? "true" : ""},
          {"snapshot-retention", format_duration(settings.retention)}};
}

}  // namespace

SettingDigests digest_settings(const config::Config& config) {
  SettingTexts texts = notification_texts(config);
  texts.merge(backup_texts(config));
  SettingDigests digests;
  for (const auto& [name, text] : texts) {
    const std::string digits = net::sha256_hex(text).substr(0, 4);
    digests[name] = static_cast<std::uint32_t>(std::stoul(digits, nullptr, 16));
  }
  return digests;
}

Findings compare_settings(const SettingDigests& leader, const std::string& standby_name,
                          const SettingDigests& standby) {
  std::vector<std::string> names;
  for (const auto& [name, digest] : leader) {
    if (standby.contains(name) && standby.at(name) != digest) names.push_back(name);
  }
  if (names.empty()) return {};
  return {make_finding("standby_settings_differ", standby_name,
                       "these settings of standby server " + standby_name +
                           " differ from the leader's: " + joined(names))};
}

}  // namespace dkron::cluster
