// The body of a webhook. Programs read it, so its texts are those of the message, unchanged.
#include <utility>

#include "extensions/notify/formats/bodies.h"
#include "extensions/notify/json_payload.h"
#include "extensions/notify/template.h"
#include "lib/base/log.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"

namespace dkron::notify {
namespace {

std::string state_name(const store::AlertMessage& message) {
  return ascii_lower(store::AlertMessage::State_Name(message.state()));
}

std::string default_alert_body(const AlertText& alert, const store::AlertMessage& message) {
  return JsonWriter::object()
      .field("id", message.id())
      .field("key", message.key())
      .field("state", state_name(message))
      .field("severity", message.severity())
      .field("cluster", message.cluster())
      .field("event", message.event())
      .field("title", message.title())
      .field("text", message.text())
      .field("output", message.output())
      .field("jobs", message.jobs())
      .field("link", alert.link)
      .field("since", Instant::from_unix_nanos(message.since_ns()))
      .field("at", Instant::from_unix_nanos(message.at_ns()))
      .field("test", message.is_test())
      .take();
}

Value alert_data(const AlertText& alert, const store::AlertMessage& message) {
  Object data;
  data.is_structure = true;
  data.members = {{"ID", message.id()},
                  {"Key", message.key()},
                  {"State", state_name(message)},
                  {"Severity", message.severity()},
                  {"Cluster", message.cluster()},
                  {"Event", message.event()},
                  {"Title", message.title()},
                  {"Text", message.text()},
                  {"Output", message.output()},
                  {"Jobs", List(message.jobs().begin(), message.jobs().end())},
                  {"Link", alert.link},
                  {"Since", Instant::from_unix_nanos(message.since_ns())},
                  {"At", Instant::from_unix_nanos(message.at_ns())},
                  {"Test", Value(message.is_test())},
                  {"Headline", alert.headline()}};
  return data;
}

Result<std::string> render_alert(const std::string& body_template, const AlertText& alert,
                                 const store::AlertMessage& message) {
  DK_ASSIGN(const Template parsed, Template::parse(body_template));
  DK_ASSIGN(std::string body, parsed.render(alert_data(alert, message), Escaping::Json));
  if (const auto error = find_json_payload_error(body))
    return invalid("the result is not valid JSON: " + *error);
  return body;
}

store::AlertMessage sample_alert(bool is_about_job) {
  store::AlertMessage message;
  message.set_state(is_about_job ? store::AlertMessage::OPEN : store::AlertMessage::RESOLVED);
  message.set_id("msg_" + std::string(32, '0'));
  message.set_key(is_about_job ? "dkron-1a2b3c4d/job/export" : "dkron-1a2b3c4d/outage");
  message.set_cluster("production");
  message.set_severity("error");
  message.set_event(is_about_job ? "owed" : "cluster");
  message.set_title(is_about_job ? "export failed: exit code 2" : "The cluster has a leader again");
  message.set_since_ns(Instant::from_unix(1'700'000'000).unix_nanos());
  message.set_at_ns(message.since_ns());
  if (!is_about_job) return message;
  message.set_text("The run did not succeed.\nIt is still owed.");
  message.set_output("no such table: \"orders\"\n");
  message.add_jobs("export");
  return message;
}

}  // namespace

std::string webhook_alert(const AlertText& alert, const store::AlertMessage& message,
                          const std::string& body_template) {
  if (body_template.empty()) return default_alert_body(alert, message);
  auto body = render_alert(body_template, alert, message);
  if (body) return *std::move(body);
  log::warning("notifier: The destination's template failed; sending the default body",
               {{"destination", message.destination()}, {"error", body.error().message}});
  return default_alert_body(alert, message);
}

Result<void> check_alert_template(const std::string& text) {
  if (const auto parsed = Template::parse(text); !parsed)
    return invalid("the template is not valid: " + parsed.error().message);
  for (const bool is_about_job : {true, false}) {
    const store::AlertMessage message = sample_alert(is_about_job);
    const auto body = render_alert(text, make_alert_text(message, "https://example.com"), message);
    if (body) continue;
    const std::string sample = is_about_job ? "a failed job" : "a message without jobs or output";
    return invalid("the template fails for " + sample + ": " + body.error().message);
  }
  return {};
}

}  // namespace dkron::notify
