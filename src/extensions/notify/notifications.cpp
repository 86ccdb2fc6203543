#include "extensions/notify/notifications.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>

#include "extensions/notify/json_payload.h"
#include "extensions/notify/mail.h"
#include "extensions/notify/messages/chat.h"
#include "extensions/notify/messages/text.h"
#include "extensions/notify/post.h"
#include "extensions/notify/template.h"
#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/base/time_zone.h"
#include "lib/net/http/http.h"
#include "lib/net/tls/certificate_info.h"

namespace dkron::notify {
namespace {

constexpr Duration kCronitorLimit = seconds(5);
constexpr std::size_t kLoggedEntriesLimit = 10;

std::string time_text(Instant time) {
  return Value(time).print();
}

const char* word(bool value) {
  return value ? "true" : "false";
}

// The labels are the original's, to the letter: people search for them.
std::string report_text(const Report& report) {
  const model::Execution& e = report.execution;
  std::string text = "Executed: " + e.job_name + "\nReporting node: " + report.reporting_node +
                     "\nStart time: " + time_text(e.started_at) +
                     "\nEnd time: " + time_text(e.finished_at) + "\nSuccess: " + word(e.success) +
                     "\nNode: " + e.node_name + "\nOutput: " + e.output +
                     "\nExecution group: " + std::to_string(e.group) + "\n";
  for (const model::Execution& one : report.group) {
    text += "\t[Node]: " + one.node_name + " [Start]: " + time_text(one.started_at) +
            " [End]: " + time_text(one.finished_at) + " [Success]: " + word(one.success) + "\n";
  }
  return text;
}

const char* subject_word(model::News news) {
  switch (news) {
    case model::News::Begin:
    case model::News::Success: return "Success ";
    case model::News::Failure: return "Failed ";
    case model::News::Recovery: return "Recovered ";
    case model::News::Missed: return "Missed ";
    case model::News::Late: return "Late ";
    case model::News::TooLong: return "Too long ";
    case model::News::TooShort: return "Too short ";
    case model::News::Test: return "Test ";
    case model::News::Disabled: return "Disabled ";
    case model::News::NoSuccess: return "No success ";
    default: return nullptr;
  }
}

std::string subject_of(const std::string& prefix, const Report& report) {
  const char* result = subject_word(report.news);
  if (result == nullptr) return prefix + (prefix.empty() ? "" : " ") + title_of(report);
  return prefix + result + report.execution.job_name + " execution report";
}

std::string webhook_body(const config::Webhook& hook, const Report& report) {
  constexpr std::string_view kDefaultPayload =
      "{\"job\":{{json .JobName}},\"news\":{{json .News}},\"success\":{{.IsSuccess}},"
      "\"execution\":{{json .ExecutionID}},\"node\":{{json .NodeName}},"
      "\"output\":{{json .Output}},\"reason\":{{json .Reason}},\"title\":{{json .Title}},"
      "\"link\":{{json .Link}}{{if .Description}},\"description\":{{json .Description}}{{end}}}";
  if (hook.payload.empty()) {
    const config::ChatService service = config::chat_service_of(hook.endpoint);
    if (service != config::ChatService::None) return chat_body(service, report);
  }
  std::string body = render_or_say_why(hook.payload.empty() ? kDefaultPayload : hook.payload,
                                       template_data(report), Escaping::Json);
  if (const auto error = find_json_payload_error(body)) {
    log::warning("notifier: The webhook's payload is not valid JSON; sending it anyway",
                 {{"job", report.execution.job_name}, {"error", *error}});
  }
  return body;
}

Notification post_to(const config::Webhook& hook, std::string body, const Report& report,
                     const char* what) {
  return http_notification(what, hook.endpoint,
                           make_post(hook, std::move(body), message_id(report)));
}

Notification cronitor_ping(const std::string& endpoint, const Report& report) {
  const model::Execution& e = report.execution;
  const std::string state = report.news == model::News::Begin     ? "run"
                            : report.news == model::News::Failure ? "fail"
                                                                  : "complete";
  const std::string message =
      report.news == model::News::Test ? "Test by Dkron" : "Job " + state + " by Dkron";
  std::string url = endpoint + "/" + net::encode_segment(e.job_name) +
                    "?host=" + net::encode_query(e.node_name) +
                    "&message=" + net::encode_query(message) +
                    "&series=" + net::encode_query(e.id()) + "&state=" + state;
  // Otherwise Cronitor would take a delayed result for the latest one.
  if (!e.finished_at.is_zero() && system_clock().wall() - e.finished_at > minutes(1))
    url += "&stamp=" + std::to_string(e.finished_at.unix_seconds());
  return http_notification("cronitor", endpoint, make_get(std::move(url), kCronitorLimit));
}

Mail mail_of(const config::Notifications& settings, const Report& report, const std::string& to) {
  const model::Execution& e = report.execution;
  Mail mail = mail_through(settings);
  auto recipients = model::parse_mail_addresses(to);
  recipients.invalid.resize(std::min(recipients.invalid.size(), kLoggedEntriesLimit));
  for (const std::string& entry : recipients.invalid) {
    log::warning("notifier: Skipping an entry of owner_email that is not an address",
                 {{"job", e.job_name}, {"entry", entry}});
  }
  mail.to = std::move(recipients.valid);
  mail.subject = subject_of(settings.mail_subject_prefix, report);
  // mail-payload is written for jobs, and may omit their output on purpose.
  const bool is_about_jobs = !e.job_name.empty() || report.news == model::News::Digest;
  if (!settings.mail_payload.empty() && is_about_jobs) {
    mail.body = render_or_say_why(settings.mail_payload, template_data(report));
  } else {
    // The bodies of Dkron 4's reports change only on request.
    const bool has_link = !settings.ui_url.empty() || subject_word(report.news) == nullptr;
    mail.body = has_link ? e.output + "\n" + link_of(report) : e.output;
    if (!report.job.description.empty()) mail.body.insert(0, report.job.description + "\n\n");
  }
  mail.message_id = message_id(report) + "@dkron";
  return mail;
}

}  // namespace

Value template_data(const Report& report) {
  const model::Execution& e = report.execution;
  const model::Job& job = report.job;
  Object metadata;
  if (job.metadata) metadata.members.insert(job.metadata->begin(), job.metadata->end());
  Object data;
  data.is_structure = true;
  const Duration length = e.finished_at.is_zero() ? Duration(0) : e.finished_at - e.started_at;
  const bool has_attempt = !e.started_at.is_zero() && (e.group != 0 || !e.finished_at.is_zero());
  data.members = {{"Report", report_text(report)},
                  {"JobName", e.job_name},
                  {"ReportingNode", report.reporting_node},
                  {"StartTime", e.started_at},
                  {"FinishedAt", e.finished_at},
                  {"Success", word(e.success)},
                  {"NodeName", e.node_name},
                  {"Output", e.output},
                  // Dkron differs: what follows is ours.
                  {"News", to_string(report.news)},
                  {"Reason", report.reason},
                  {"Title", title_of(report)},
                  {"Link", link_of(report)},
                  {"ScheduledAt", e.scheduled_at},
                  {"DisplayName", job.displayname},
                  {"Description", job.description},
                  {"Owner", job.owner},
                  {"OwnerEmail", job.owner_email},
                  {"Status", job.status},
                  {"Schedule", model::schedule_text(job)},
                  {"Attempt", Value(std::int64_t{e.attempt})},
                  {"Group", std::to_string(e.group)},
                  {"ExecutionID", has_attempt ? e.id() : ""},
                  {"Duration", format_duration(length)},
                  {"IsSuccess", Value(e.success)},
                  {"Metadata", std::move(metadata)}};
  return data;
}

std::string message_id(const Report& report) {
  const model::Execution& e = report.execution;
  std::string event = report.member_ids;
  if (event.empty()) {
    event = fmt::format("{} {} {} {} {} {} {} {}", report.job.uid, to_string(report.news), e.id(),
                        e.group, e.attempt, e.scheduled_at.unix_nanos(), e.finished_at.unix_nanos(),
                        e.finished_at.is_zero() ? e.output : e.canceled_by);
  }
  return "msg_" + net::sha256_hex(event).substr(0, 32);
}

Mail mail_through(const config::Notifications& settings) {
  Mail mail;
  mail.host = settings.mail_host;
  mail.port = settings.mail_port;
  mail.username = settings.mail_username;
  mail.password = settings.mail_password;
  mail.from = settings.mail_from;
  mail.date = system_clock().wall();
  return mail;
}

Notification mail_notification(Mail mail) {
  const std::size_t size_bytes = mail.body.size();
  // Tries follow each other, each for those whom the last one did not reach.
  auto addressees = std::make_shared<std::vector<std::string>>();
  for (const model::MailAddress& recipient : mail.to) addressees->push_back(recipient.address);
  std::string destination = "smtp://" + mail.host;
  return {"email", std::move(destination), size_bytes,
          [mail = std::move(mail), addressees](const std::atomic<bool>& canceled) {
            bool is_login_refused = false;
            const auto sent = send_mail(mail, addressees.get(), canceled, &is_login_refused);
            if (sent) return SendResult("accepted");
            SendError error{sent.error()};
            error.is_revoked = is_login_refused;
            return SendResult(std::unexpected(std::move(error)));
          },
          addressees};
}

Notification json_notification(const std::string& url, std::string body, const Report& report) {
  return post_to({url, "", {}}, std::move(body), report, "Webhook");
}

Notification compose(const config::Notifications& settings, const Report& report,
                     const Destination& destination) {
  using enum Destination::Kind;
  DK_ASSERT(destination.kind != Processor);
  const auto post = [&report](const config::Webhook& hook, const char* what) {
    return post_to(hook, webhook_body(hook, report), report, what);
  };
  switch (destination.kind) {
    case Email: return mail_notification(mail_of(settings, report, destination.address));
    case Cronitor: return cronitor_ping(destination.address, report);
    case PreWebhook: return post(settings.pre_webhook, "Pre Webhook");
    case ServersWebhook: return post(settings.webhook, "Webhook");
    // Any other URL gets neither the servers' headers nor their payload, which may hold a key.
    default: return post({destination.address, "", {}, settings.webhook.secret}, "Webhook");
  }
}

}  // namespace dkron::notify
