#include "extensions/notify/notifications.h"

#include <algorithm>
#include <memory>

#include "extensions/notify/json_payload.h"
#include "extensions/notify/mail.h"
#include "extensions/notify/template.h"
#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/base/text/go_text.h"
#include "lib/base/time_zone.h"
#include "lib/net/http/http_client.h"
#include "lib/net/http/http_url.h"
#include "lib/net/http/retry_after.h"
#include "lib/net/http/webhook_signature.h"
#include "lib/net/tls/certificate_info.h"

namespace dkron::notify {
namespace {

constexpr Duration kWebhookLimit = seconds(10);
constexpr Duration kCronitorLimit = seconds(5);
constexpr std::size_t kShownAnswerBytes = 1024;
constexpr std::size_t kLoggedEntriesLimit = 10;
constexpr int kTooManyRequests = 429;
// Parts of a URL that are shorter are words.
constexpr std::size_t kSecretBytes = 8;
constexpr std::string_view kMask = "***";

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
    default: return "";
  }
  return "";
}

// No two messages about a job have the same.
std::string message_id(const Report& report) {
  const model::Execution& e = report.execution;
  return e.id() + "-" + std::to_string(e.attempt) + "-" +
         std::to_string(e.scheduled_at.unix_nanos()) + "-" + std::to_string(report.job.uid) + "-" +
         std::string(to_string(report.news)) + "@dkron";
}

bool is_json(std::string_view payload) {
  const std::string_view text = go::trim_space(payload);
  return (text.starts_with('{') && text.ends_with('}')) ||
         (text.starts_with('[') && text.ends_with(']'));
}

// Servers like to repeat what they were asked for, and a long part of it may be a secret.
std::string without_secrets(std::string text, std::string_view url) {
  url.remove_prefix(std::min(url.size(), url.find("//") + 2));
  url.remove_prefix(std::min(url.size(), url.find_first_of("/?#")));
  while (!url.empty()) {
    const std::size_t end = std::min(url.find_first_of("/?#&="), url.size());
    const std::string_view part = url.substr(0, end);
    url.remove_prefix(std::min(url.size(), end + 1));
    if (part.size() < kSecretBytes) continue;
    for (std::size_t at = 0; (at = text.find(part, at)) != text.npos; at += kMask.size())
      text.replace(at, part.size(), kMask);
  }
  return text;
}

SendResult call(net::FetchOptions request, const char* what, const std::atomic<bool>& canceled) {
  request.canceled = &canceled;
  const auto answer = net::http_fetch(request);
  if (!answer) {
    const ErrorCode code = answer.error().code;
    const bool is_final = code == ErrorCode::InvalidArgument || code == ErrorCode::Canceled;
    return tl::unexpected(
        SendError{{is_final ? code : ErrorCode::Unavailable, answer.error().message}});
  }
  const std::string body = without_secrets(answer->body, request.url);
  log::debug(std::string("notifier: ") + what + " call response",
             {{"status", answer->status}, {"body", body}});
  std::string response = "status " + std::to_string(answer->status);
  if (!body.empty()) response += ": " + body;
  if (answer->status < 400) return response;
  const bool may_pass = answer->status >= 500 || answer->status == kTooManyRequests;
  SendError error{{may_pass ? ErrorCode::Unavailable : ErrorCode::Io,
                   net::url_origin(request.url) + ": " + response},
                  net::requested_pause(*answer, system_clock().wall())};
  return tl::unexpected(std::move(error));
}

net::FetchOptions request_to(std::string url, Duration limit) {
  net::FetchOptions request;
  request.url = std::move(url);
  request.hides_url = true;
  request.timeout = limit;
  request.body_limit_bytes = kShownAnswerBytes;
  request.uses_proxy = true;
  return request;
}

// Each try is signed when it is sent, because receivers reject an old timestamp.
Notification notification_of(const char* what, std::string destination, net::FetchOptions request,
                             std::vector<std::string> keys = {}, std::string id = {}) {
  const std::size_t size_bytes = request.body.size();
  return {what, std::move(destination), size_bytes,
          [request = std::move(request), what, keys = std::move(keys),
           id = std::move(id)](const std::atomic<bool>& canceled) {
            net::FetchOptions sent = request;
            if (!keys.empty()) net::sign_webhook(keys, id, system_clock().wall(), &sent);
            return call(std::move(sent), what, canceled);
          }};
}

std::string sign(const std::string& secret, const std::string& body) {
  std::string text = "sha256=";
  for (const char byte : net::hmac_sha256(secret, body)) {
    constexpr std::string_view kHex = "0123456789abcdef";
    text += kHex[static_cast<unsigned char>(byte) >> 4];
    text += kHex[static_cast<unsigned char>(byte) & 15U];
  }
  return text;
}

bool has_own_webhook(const model::Job& job) {
  return job.metadata && job.metadata->contains(model::kWebhookKey) &&
         !job.metadata->at(model::kWebhookKey).empty();
}

// A job's own webhook gets neither the servers' headers nor their payload, which may hold a key.
config::Webhook webhook_for(const model::Job& job, const config::Webhook& usual) {
  if (!has_own_webhook(job)) return usual;
  return {job.metadata->at(model::kWebhookKey),
          "{\"job\":{{json .JobName}},\"news\":{{json .News}},\"success\":{{.IsSuccess}},"
          "\"execution\":{{json .ExecutionID}},\"node\":{{json .NodeName}},"
          "\"output\":{{json .Output}}}",
          {},
          usual.secret};
}

void add_webhook(const config::Webhook& hook, const Report& report, const char* what,
                 std::vector<Notification>* out) {
  if (hook.endpoint.empty() || hook.payload.empty()) return;
  net::FetchOptions request = request_to(hook.endpoint, kWebhookLimit);
  request.method = "POST";
  request.headers = hook.headers;
  request.body = render_or_say_why(hook.payload, template_data(report), Escaping::Json);
  if (const auto error = find_json_payload_error(request.body)) {
    log::warning("notifier: The webhook's payload is not valid JSON; sending it anyway",
                 {{"job", report.execution.job_name}, {"error", *error}});
  }
  if (net::find_header(request.headers, "Content-Type").empty() && is_json(request.body))
    request.headers.emplace_back("Content-Type", "application/json");
  if (net::find_header(request.headers, "User-Agent").empty())
    request.headers.emplace_back("User-Agent", "dkron");
  if (hook.secret.empty())
    return out->push_back(notification_of(what, hook.endpoint, std::move(request)));
  request.headers.emplace_back("X-Hub-Signature-256", sign(hook.secret, request.body));
  const std::string event =
      message_id(report) + std::to_string(report.execution.group) + request.body;
  out->push_back(
      notification_of(what, hook.endpoint, std::move(request),
                      net::parse_signing_secrets(hook.secret).value_or(std::vector{hook.secret}),
                      "msg_" + net::sha256_hex(event).substr(0, 32)));
}

void add_cronitor(const std::string& endpoint, const Report& report, const std::string& state,
                  const std::string& message, std::vector<Notification>* out) {
  if (endpoint.empty()) return;
  const model::Execution& e = report.execution;
  std::string url = endpoint + "/" + net::encode_segment(e.job_name) +
                    "?host=" + net::encode_query(e.node_name) +
                    "&message=" + net::encode_query(message) +
                    "&series=" + net::encode_query(e.id()) + "&state=" + state;
  out->push_back(notification_of("cronitor", endpoint, request_to(std::move(url), kCronitorLimit)));
}

void add_mail(const config::Notifications& settings, const Report& report,
              std::vector<Notification>* out) {
  if (settings.mail_host.empty() || settings.mail_port == 0 || report.job.owner_email.empty())
    return;
  const model::Execution& e = report.execution;
  Mail mail;
  mail.host = settings.mail_host;
  mail.port = settings.mail_port;
  mail.username = settings.mail_username;
  mail.password = settings.mail_password;
  mail.from = settings.mail_from;
  auto recipients = model::parse_mail_addresses(report.job.owner_email);
  recipients.invalid.resize(std::min(recipients.invalid.size(), kLoggedEntriesLimit));
  for (const std::string& entry : recipients.invalid) {
    log::warning("notifier: Skipping an entry of owner_email that is not an address",
                 {{"job", e.job_name}, {"entry", entry}});
  }
  mail.to = std::move(recipients.valid);
  mail.subject =
      settings.mail_subject_prefix + subject_word(report.news) + e.job_name + " execution report";
  mail.body = settings.mail_payload.empty()
                  ? e.output
                  : render_or_say_why(settings.mail_payload, template_data(report));
  mail.message_id = message_id(report);
  mail.date = system_clock().wall();
  const std::size_t size_bytes = mail.body.size();
  // Tries follow each other, each for those whom the last one did not reach.
  auto addressees = std::make_shared<std::vector<std::string>>();
  for (const model::MailAddress& recipient : mail.to) addressees->push_back(recipient.address);
  std::string destination = "smtp://" + mail.host;
  out->push_back({"email", std::move(destination), size_bytes,
                  [mail = std::move(mail), addressees](const std::atomic<bool>& canceled) {
                    return send_mail(mail, addressees.get(), canceled)
                        .map([] { return std::string("accepted"); })
                        .map_error([](const Error& error) { return SendError{error}; });
                  }});
}

// Whether that many consecutive failures are too few for notify_after_failures. Failures that the
// job does not count are always reported.
bool is_below_threshold(const Report& report, std::uint32_t failures) {
  const model::Execution& e = report.execution;
  const bool is_counted = !e.finished_at.is_zero() && !e.is_backfill && !report.job.disabled;
  return is_counted && std::max(failures, 1U) < report.job.notify_after_failures;
}

// webhook-notify-on filters only the results of runs, and only for the servers' webhook.
bool passes_webhook_filter(std::string_view filter, const Report& report) {
  const model::Execution& e = report.execution;
  if (filter == "always" || e.finished_at.is_zero() || has_own_webhook(report.job)) return true;
  if (filter != "change") return e.success == (filter == "success");
  const bool was_failing =
      report.follows_failure && !is_below_threshold(report, report.earlier_failures);
  return e.success == was_failing;
}

void add_too_short(const config::Notifications& settings, const Report& success,
                   std::vector<Notification>* out) {
  const Duration length = success.execution.finished_at - success.execution.started_at;
  if (!wants(success.job, model::News::TooShort) || length >= success.job.too_short_under) return;
  Report report = success;
  report.news = model::News::TooShort;
  report.execution.output.insert(
      0, "The run succeeded after only " + format_duration(length) + "; at least " +
             format_duration(report.job.too_short_under) + " was expected.\n");
  add_mail(settings, report, out);
  add_webhook(webhook_for(report.job, settings.webhook), report, "Webhook", out);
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
                  {"ScheduledAt", e.scheduled_at},
                  {"DisplayName", job.displayname},
                  {"Owner", job.owner},
                  {"OwnerEmail", job.owner_email},
                  {"Status", job.status},
                  {"Schedule", model::schedule_text(job)},
                  {"Attempt", Value(std::int64_t{e.attempt})},
                  {"Group", std::to_string(e.group)},
                  {"ExecutionID", e.id()},
                  {"Duration", format_duration(length)},
                  {"IsSuccess", Value(e.success)},
                  {"Metadata", std::move(metadata)}};
  return data;
}

std::vector<Notification> tell(const config::Notifications& settings, Report report) {
  using model::News;
  std::vector<Notification> all;
  // To those who did not ask for recoveries it is a success like any other.
  if (report.news == News::Recovery &&
      (!wants(report.job, News::Recovery) || is_below_threshold(report, report.earlier_failures)))
    report.news = News::Success;
  const std::string& cronitor = settings.cronitor_endpoint;
  switch (report.news) {
    case News::Begin:
      add_cronitor(cronitor, report, "run", "Job run by Dkron", &all);
      add_webhook(settings.pre_webhook, report, "Pre Webhook", &all);
      return all;
    case News::Success:
    case News::Recovery:
      add_cronitor(cronitor, report, "complete", "Job complete by Dkron", &all);
      add_too_short(settings, report, &all);
      break;
    case News::Failure:
      add_cronitor(cronitor, report, "fail", "Job fail by Dkron", &all);
      if (is_below_threshold(report, report.earlier_failures + 1)) return all;
      break;
    case News::Missed:
    case News::Late:
    case News::Disabled:
    case News::NoSuccess:
    case News::Test:
    case News::TooShort:
    default: break;
    case News::NoLeader: add_webhook(settings.webhook, report, "Webhook", &all); return all;
  }
  if (!wants(report.job, report.news)) return all;
  add_mail(settings, report, &all);
  if (!passes_webhook_filter(settings.webhook_notify_on, report)) return all;
  add_webhook(webhook_for(report.job, settings.webhook), report, "Webhook", &all);
  return all;
}

std::vector<Notification> make_samples(const config::Notifications& settings,
                                       const Report& report) {
  std::vector<Notification> all;
  add_mail(settings, report, &all);
  add_webhook(webhook_for(report.job, settings.webhook), report, "webhook", &all);
  if (report.job.uid != 0) return all;
  add_webhook(settings.pre_webhook, report, "pre-webhook", &all);
  add_cronitor(settings.cronitor_endpoint, report, "complete", "Test by Dkron", &all);
  return all;
}

}  // namespace dkron::notify
