#include "extensions/notify/formats/formats.h"

#include <algorithm>
#include <utility>

#include "extensions/notify/formats/bodies.h"
#include "extensions/notify/post.h"
#include "lib/base/text/lists.h"
#include "lib/net/http/http_url.h"

namespace dkron::notify {
namespace {

constexpr Duration kPagerDutyRetryPause = seconds(30);

Result<Notification> compose_alert_mail(const Envelope& envelope, const AlertText& alert) {
  const config::Notifications& settings = envelope.settings;
  if (settings.mail_host.empty() || settings.mail_port == 0 ||
      bare_address(settings.mail_from).empty())
    return invalid("this server cannot send email; set mail-host, mail-port and mail-from");
  std::string_view recipients = envelope.address.url();
  if (recipients.starts_with(alerts::kMailScheme))
    recipients.remove_prefix(alerts::kMailScheme.size());
  Mail mail = mail_through(settings);
  mail.to = model::parse_mail_addresses(recipients).valid;
  mail.subject = joined(std::vector{settings.mail_subject_prefix, alert.header_line()}, " ");
  mail.body = alert.headline();
  for (const std::string& part : {alert.paragraphs(), alert.link}) {
    if (!part.empty()) mail.body += "\n\n" + part;
  }
  mail.message_id = envelope.message.id() + "@dkron";
  if (envelope.message.state() != store::AlertMessage::EVENT)
    mail.thread_id = "incident_" + incident_digest(envelope.message) + "@dkron";
  return mail_notification(std::move(mail));
}

HttpCall post_with_token(const Envelope& envelope, std::string url, std::string body) {
  config::Webhook hook{std::move(url), "", {}};
  if (!envelope.address.key().empty())
    hook.headers.emplace_back("Authorization", "Bearer " + envelope.address.key());
  return make_post(hook, std::move(body), envelope.message.id());
}

// ntfy takes JSON only at its root, with the topic in the body.
HttpCall post_to_ntfy(const Envelope& envelope, const AlertText& alert) {
  const std::string& url = envelope.address.url();
  const std::size_t root_bytes = url.rfind('/') + 1;
  const std::string topic = url.substr(root_bytes);
  HttpCall call = post_with_token(envelope, url.substr(0, root_bytes),
                                  ntfy_alert(alert, envelope.message, topic));
  call.secrets.push_back(topic);
  call.echoes_message = true;
  return call;
}

HttpCall post_alert(alerts::Format format, const Envelope& envelope, const AlertText& alert) {
  using enum alerts::Format;
  const store::AlertMessage& message = envelope.message;
  const std::string& url = envelope.address.url();
  const std::string& key = envelope.address.key();
  const auto post = [&](std::string body) {
    return make_post({url, "", {}, format == Webhook ? key : ""}, std::move(body), message.id());
  };
  HttpCall call;
  switch (format) {
    case Slack: return post(slack_alert(alert));
    case Teams: return post(teams_alert(alert, message));
    case Ntfy: return post_to_ntfy(envelope, alert);
    case Alertmanager: return post_with_token(envelope, url, alertmanager_alert(alert, message));
    case Discord:
      call = post(discord_alert(alert));
      adapt_to_discord(&call);
      return call;
    case Mattermost:
      call = post(mattermost_alert(alert));
      call.revocation_texts = {"web.incoming_webhook.invalid.", "web.incoming_webhook.general."};
      return call;
    case PagerDuty:
      call = post(pagerduty_alert(alert, message, key));
      call.least_retry_pause = kPagerDutyRetryPause;
      call.revocation_texts = {"routing key", "routing_key"};
      return call;
    default: return post(webhook_alert(alert, message, envelope.destination.body_template()));
  }
}

// Even a short path, query value or key is a secret.
void add_address_secrets(const store::DestinationAddress& address,
                         std::vector<std::string>* secrets) {
  const std::string target = net::escaped_target(address.url());
  const std::size_t path_bytes = std::min(target.size(), target.find('?'));
  if (path_bytes > 1) secrets->push_back(target.substr(0, path_bytes));
  for (const std::string& entry : split_nonempty(target.substr(path_bytes), '&'))
    secrets->push_back(entry.substr(entry.find('=') + 1));
  secrets->push_back(address.key());
}

}  // namespace

Result<Notification> compose_alert(const Envelope& envelope) {
  const alerts::Format format = alerts::format_of(envelope.destination);
  const AlertText alert = make_alert_text(envelope.message, base_url_of(envelope.settings));
  if (format == alerts::Format::Email) return compose_alert_mail(envelope, alert);
  HttpCall call = post_alert(format, envelope, alert);
  add_address_secrets(envelope.address, &call.secrets);
  const std::string_view name = alerts::kFormatNames.at(static_cast<std::size_t>(format));
  return http_notification(std::string(name), envelope.address.url(), std::move(call));
}

}  // namespace dkron::notify
