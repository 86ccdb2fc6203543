// Finds the notification settings that would otherwise fail only when the first run ends.
#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "domain/model/mail_addresses.h"
#include "extensions/notify/json_payload.h"
#include "extensions/notify/notifications.h"
#include "extensions/notify/template.h"
#include "lib/base/text/go_text.h"
#include "lib/net/http/http_token.h"
#include "lib/net/http/webhook_signature.h"

namespace dkron::notify {
namespace {

// The texts are long enough to be sliced, and the output is valid JSON wherever it is inserted.
Report sample_report(model::News news) {
  Report report;
  report.news = news;
  report.reporting_node = report.execution.node_name = std::string(64, 'n');
  report.job.name = report.execution.job_name = std::string(64, 'j');
  report.execution.started_at = Instant::from_unix(1'700'000'000);
  report.execution.finished_at = Instant::from_unix(1'700'000'001);
  report.execution.success = news == model::News::Success;
  report.execution.output = std::string(8192, '1');
  return report;
}

std::optional<std::string> find_template_fault(std::string_view text, Escaping escaping) {
  const auto parsed = Template::parse(text);
  if (!parsed) return parsed.error().message;
  for (const model::News news : {model::News::Success, model::News::Failure}) {
    const auto rendered = parsed->render(template_data(sample_report(news)), escaping);
    if (!rendered) return "fails for a sample run: " + rendered.error().message;
    if (escaping != Escaping::Json) continue;
    if (const auto error = find_json_payload_error(*rendered))
      return "is not valid JSON for a sample run: " + *error;
  }
  return std::nullopt;
}

void find_webhook_faults(std::string_view setting, const config::Webhook& hook,
                         std::vector<std::string>* faults) {
  if (const auto fault = find_template_fault(hook.payload, Escaping::Json))
    faults->push_back(fmt::format("{}-payload: {}", setting, *fault));
  const auto is_control = [](unsigned char c) { return (c < ' ' && c != '\t') || c == 0x7f; };
  for (const auto& [name, value] : hook.headers) {
    if (net::is_token(name) && std::ranges::none_of(value, is_control)) continue;
    faults->push_back(
        fmt::format("{}-headers: the header {} has an invalid {}, so the webhook is never called",
                    setting, go::quote(name), net::is_token(name) ? "value" : "name"));
  }
}

}  // namespace

std::vector<std::string> find_faults(const config::Notifications& settings) {
  std::vector<std::string> faults;
  if (!settings.mail_from.empty() && model::parse_mail_addresses(settings.mail_from).valid.empty())
    faults.emplace_back("mail-from: not an address like dkron@example.com, so no mail is sent");
  if (const auto fault = find_template_fault(settings.mail_payload, Escaping::None))
    faults.push_back("mail-payload: " + *fault);
  const std::string& secret = settings.webhook.secret;
  if (const auto keys = net::parse_signing_secrets(secret);
      !keys && secret.starts_with(net::kSigningSecretPrefix))
    faults.push_back("webhook-secret: " + keys.error().message + "; it is used as a raw key");
  find_webhook_faults("webhook", settings.webhook, &faults);
  find_webhook_faults("pre-webhook", settings.pre_webhook, &faults);
  return faults;
}

}  // namespace dkron::notify
