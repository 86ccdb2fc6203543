// The email processor: one message for each attempt.
#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <utility>

#include "domain/model/unicode.h"
#include "extensions/notify/mail.h"
#include "extensions/notify/messages/text.h"
#include "extensions/processor/pro_processors.h"
#include "lib/base/clock.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/base/try.h"

namespace dkron::processor {
namespace {

constexpr std::size_t kRecipientsLimit = 100;

Result<std::vector<model::MailAddress>> read_recipients(const Settings& settings) {
  model::MailAddresses addresses = model::parse_mail_addresses(setting(settings, "emails"));
  if (addresses.valid.empty() || addresses.valid.size() > kRecipientsLimit)
    return invalid("`emails` must list 1 to 100 addresses");
  return std::move(addresses.valid);
}

std::string report_of(const model::Execution& e, const std::string& reporting_node) {
  return fmt::format(
      "Job: {}\nNode: {}\nReporting node: {}\nStarted: {}\nFinished: {}\nSuccess: {}\nGroup: {}\n"
      "Attempt: {}\n\n{}",
      e.job_name, e.node_name, reporting_node,
      e.started_at.is_zero() ? "never" : format_rfc3339(e.started_at),
      format_rfc3339(e.finished_at), e.success, e.group, e.attempt, model::to_valid_utf8(e.output));
}

class EmailProcessor final : public AlertProcessor {
 public:
  EmailProcessor(EntriesPtr entries, std::string node_name)
      : entries_(std::move(entries)), node_name_(std::move(node_name)) {}

  std::string_view name() const override { return "email"; }
  std::vector<std::string_view> setting_names() const override {
    return {"provider", "emails", "onSuccess"};
  }
  std::string destination(const Settings& settings) const override {
    return ascii_lower(setting(settings, "provider"));
  }

  std::vector<std::string> warnings(const Settings& settings) const override {
    std::vector<std::string> all = AlertProcessor::warnings(settings);
    if (const auto entry = entries_->find(name(), settings, "provider"); !entry)
      all.push_back(entry.error().message);
    if (const auto to = read_recipients(settings); !to) all.push_back(to.error().message);
    for (const std::string& text : model::parse_mail_addresses(setting(settings, "emails")).invalid)
      all.push_back(fmt::format("`emails`: {} is not an address and is ignored", go::quote(text)));
    return all;
  }

  Result<std::string> process(const model::Execution& execution,
                              const Settings& settings) override {
    DK_ASSIGN(const notify::Mail mail, mail_of(execution, settings));
    std::vector<std::string> addressees;
    addressees.reserve(mail.to.size());
    for (const model::MailAddress& one : mail.to) addressees.push_back(one.address);
    const std::atomic<bool> is_canceled = false;
    const Duration deadline = system_clock().steady() + kThrottlingLimit;
    // Each try goes to those whom the last one did not reach.
    for (Duration backoff = seconds(1);; backoff = std::min(2 * backoff, kLongestBackoff)) {
      const auto sent = notify::send_mail(mail, &addressees, is_canceled);
      if (sent) return "Output sent by email";
      if (sent.error().code != ErrorCode::Unavailable || !retry_wait().wait(backoff, deadline))
        return fail(sent.error());
    }
  }

  Result<notify::Notification> compose(const notify::Report& report,
                                       const Settings& settings) const override {
    DK_ASSIGN(notify::Mail mail, mail_of(report.execution, settings));
    if (report.news != model::News::Failure) {
      DK_ASSIGN(const auto entry, entries_->find(name(), settings, "provider"));
      mail.subject = fmt::format("{}[Dkron] {}", setting(entry, "subjectprefix"), title_of(report));
      mail.body = report.execution.output;
      mail.message_id = message_id(report) + "@dkron";
    }
    if (!report.job.description.empty()) mail.body.insert(0, report.job.description + "\n\n");
    mail.body += "\n" + link_of(report);
    return notify::mail_notification(std::move(mail));
  }
  std::string_view audience(const Settings& settings) const override {
    return setting(settings, "emails");
  }

 private:
  Result<notify::Mail> mail_of(const model::Execution& execution, const Settings& settings) const {
    const auto entry = entries_->find(name(), settings, "provider");
    const auto to = read_recipients(settings);
    if (!entry || !to) return fail(entry ? to.error() : entry.error());
    notify::Mail mail;
    mail.host = entry->at("host");
    mail.port = static_cast<int>(go::parse_int(setting(*entry, "port")).value_or(mail.port));
    mail.username = setting(*entry, "username");
    mail.password = setting(*entry, "password");
    mail.from = entry->at("from");
    mail.to = *to;
    mail.subject = fmt::format("{}[Dkron] {} {} execution report", setting(*entry, "subjectprefix"),
                               execution.job_name, execution.success ? "succeeded" : "failed");
    mail.body = report_of(execution, node_name_);
    mail.message_id = attempt_key(execution) + "@dkron";
    mail.date = system_clock().wall();
    return mail;
  }

  const EntriesPtr entries_;
  const std::string node_name_;
};

}  // namespace

std::unique_ptr<AlertProcessor> make_email_processor(EntriesPtr entries, std::string node_name) {
  return std::make_unique<EmailProcessor>(std::move(entries), std::move(node_name));
}

}  // namespace dkron::processor
