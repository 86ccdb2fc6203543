// The receivers that keep incidents themselves.
#include <algorithm>

#include "extensions/notify/formats/bodies.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/text/lists.h"
#include "lib/net/tls/certificate_info.h"

namespace dkron::notify {
namespace {

constexpr std::size_t kDedupKeyBytes = 255;
// Alertmanager resolves an alert at its end, so a cluster that is down would soon look recovered.
constexpr Duration kAlertLifetime = hours(7 * 24);
// Of two ends that are still ahead by its own clock, Alertmanager keeps the later one. It would
// therefore ignore a resolution from a server whose clock is slightly ahead.
constexpr Duration kClockAllowance = minutes(1);

std::string pager_summary(const AlertText& alert, const store::AlertMessage& message) {
  return message.is_test() ? "[TEST] " + alert.summary : alert.summary;
}

std::string dedup_key_of(const std::string& key) {
  const bool is_plain = std::ranges::all_of(key, [](char c) { return c >= ' ' && c < 0x7f; });
  return is_plain && key.size() <= kDedupKeyBytes ? key : "dkron-" + net::sha256_hex(key);
}

void write_details(JsonWriter& json, const AlertText& alert, const store::AlertMessage& message) {
  json.field_if_set("description", alert.text)
      .field_if_set("output", alert.output)
      .field_if_set("event", message.event())
      .field_if_set("jobs", joined(message.jobs()));
}

}  // namespace

std::string pagerduty_alert(const AlertText& alert, const store::AlertMessage& message,
                            const std::string& routing_key) {
  JsonWriter json = JsonWriter::object();
  json.field("routing_key", routing_key)
      .field("event_action", is_resolved(message) ? "resolve" : "trigger")
      .field("dedup_key", dedup_key_of(message.key()));
  if (is_resolved(message)) return json.take();
  json.field("client", "dkron").field_if_set("client_url", alert.link);
  json.key("payload")
      .begin_object()
      .field("summary", pager_summary(alert, message))
      .field("source", message.cluster().empty() ? "dkron" : message.cluster())
      .field("severity", message.severity().empty() ? "error" : message.severity())
      .field("timestamp", Instant::from_unix_nanos(message.since_ns()).floor_seconds());
  write_details(json.key("custom_details").begin_object(), alert, message);
  return json.take();
}

std::string alertmanager_alert(const AlertText& alert, const store::AlertMessage& message) {
  const Instant start = Instant::from_unix_nanos(message.since_ns()).floor_seconds();
  const Instant now = Instant::from_unix_nanos(message.at_ns()).floor_seconds();
  const Instant end = is_resolved(message) ? now - kClockAllowance : now + kAlertLifetime;
  JsonWriter json = JsonWriter::array();
  json.begin_object()
      .field("startsAt", start)
      .field("endsAt", std::max(start, end))
      .field_if_set("generatorURL", alert.link);
  json.key("labels")
      .begin_object()
      .field("alertname", message.is_test() ? "DkronTest" : "DkronIncident")
      .field_if_set("cluster", message.cluster())
      .field("incident", message.key())
      .end();
  json.key("annotations")
      .begin_object()
      .field("summary", pager_summary(alert, message))
      .field_if_set("severity", message.severity());
  write_details(json, alert, message);
  return json.take();
}

}  // namespace dkron::notify
