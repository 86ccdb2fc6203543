// Notifications: what is told to people and other systems when a run begins, when it is over, and
// when it is not as it should be (spec notifications).
//
// Made of a report by pure functions; sending blocks: worker threads only. Calls of webhooks are
// signed when there is a secret: by the Standard Webhooks specification, and also in GitHub's
// X-Hub-Signature-256 header. Their URLs are as good as a password with
// most services, so no error shows more of them than scheme and host.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "domain/config/config.h"
#include "domain/model/execution.h"
#include "domain/model/jobs/job.h"
#include "domain/model/news.h"
#include "extensions/notify/mail.h"
#include "extensions/notify/value.h"

namespace dkron::notify {

struct Report {
  model::News news = model::News::Success;
  std::string reason;  // Of what was missed, as the ledger has it.
  model::Job job;
  model::Execution execution;           // With its output.
  std::vector<model::Execution> group;  // All attempts of the run, outputs left out.
  std::string reporting_node;
  std::uint32_t earlier_failures = 0;  // The job's consecutive_failures before this run.
  bool follows_failure = false;        // The job's previous run failed.
  std::string base_url{};              // Of the web UI; see config::Notifications::ui_url.
  std::string page{};                  // Empty: that of the execution or the job.
  std::string member_ids{};            // Of a digest.
};

struct SendError : Error {
  // Set if the receiver is throttling its clients: the least time that it asks them to wait.
  std::optional<Duration> retry_after{};
  std::size_t body_bytes = 0;  // At the end of the message: what the receiver wrote.
  bool is_redirect = false;    // The receiver may or may not have the message.
  bool is_revoked = false;     // The address or the credentials no longer work for any message.

  bool is_temporary() const {
    return code == ErrorCode::Unavailable || code == ErrorCode::OutcomeUnknown;
  }
};
// On success, the response: "status 200: BODY" for an HTTP request.
using SendResult = std::expected<std::string, SendError>;

struct Notification {
  std::string what;         // "email", "webhook" ...: for the log.
  std::string destination;  // Who may keep send() waiting. May hold secrets.
  std::size_t size_bytes = 0;
  // Unavailable: another try may help, not before this one has ended. `canceled` ends it with
  // Canceled within a second or so.
  std::function<SendResult(const std::atomic<bool>& canceled)> send;
  // Of an email: those whom the next try goes to.
  std::shared_ptr<std::vector<std::string>> recipients{};
};

struct Destination {
  enum class Kind : std::uint8_t {
    Email,
    Url,
    ServersWebhook,
    PreWebhook,
    Cronitor,
    Processor,
    Stored  // Only the Router composes for it.
  };
  Kind kind = Kind::Url;
  std::string channel;     // Names it among those of one report, whatever its address is.
  std::string address;     // May hold secrets.
  bool is_of_job = false;  // The job chose the address.
};

// Whether the settings name any destination for bad news.
bool has_destinations(const config::Notifications& settings);
inline const std::string& base_url_of(const config::Notifications& settings) {
  return settings.ui_url.empty() ? settings.local_url : settings.ui_url;
}
// All that the report's job has, and those of them that want this event.
std::vector<Destination> list_destinations(const config::Notifications& settings,
                                           const Report& report);
std::vector<Destination> route(const config::Notifications& settings, const Report& report);
Notification compose(const config::Notifications& settings, const Report& report,
                     const Destination& destination);

// The same on every server and for every try, and different for any two events.
std::string message_id(const Report& report);
// A mail from this server, dated now, without recipients or content.
Mail mail_through(const config::Notifications& settings);
Notification mail_notification(Mail mail);
Notification json_notification(const std::string& url, std::string body, const Report& report);

// Faults in the templates, the headers and the sender, which would otherwise show at the first run.
std::vector<std::string> find_faults(const config::Notifications& settings);

// A sample for each destination of the report's job, whichever events it requests. A job without a
// uid stands for the server, and adds the destinations that track every run.
std::vector<Notification> make_samples(const config::Notifications& settings, const Report& report);

// What templates see.
Value template_data(const Report& report);

}  // namespace dkron::notify
