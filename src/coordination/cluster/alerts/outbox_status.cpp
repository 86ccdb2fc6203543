#include "coordination/cluster/alerts/outbox_status.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "core/state/outbox/outbox.h"
#include "domain/model/rows.h"
#include "lib/base/text/lists.h"

namespace dkron::cluster {
namespace {

void check_destinations(const store::FailingDestinations& failing, OutboxStatus* status) {
  constexpr std::size_t kExamples = 5;
  std::vector<std::string> causes;
  std::set<std::string> jobs;
  std::size_t of_jobs = 0;
  for (const auto& one : failing.list()) {
    if (!one.job_name().empty()) {
      if (++of_jobs <= kExamples) jobs.insert(one.job_name());
      continue;
    }
    status->is_cut_off = status->is_cut_off || one.keeps_failing();
    if (causes.size() == kExamples) continue;
    causes.push_back(fmt::format("{} ({}) since {}: {}", one.channel(), one.target(),
                                 format_rfc3339(model::get_time(one.since()).floor_seconds()),
                                 one.last_response()));
  }
  if (!causes.empty()) {
    status->findings.push_back(make_finding(
        "notifications_failing", "", "notifications have failed for " + joined(causes, "; ")));
  }
  if (of_jobs == 0) return;
  // The addresses belong to jobs that the reader of a finding may not be allowed to see.
  status->findings.push_back(make_finding(
      "job_notifications_failing", "",
      fmt::format("notifications fail for {} of the destinations that jobs have set", of_jobs)));
  status->findings.back().jobs.assign(jobs.begin(), jobs.end());
}

// Such a destination is not tried often enough to be recorded as failing. Empty for any other.
std::string describe_long_throttling(const store::Delivery& delivery) {
  constexpr Duration kLongPause = seconds(30);
  const Instant until = model::get_time(delivery.next_try());
  if (!delivery.is_throttled() || until - model::get_time(delivery.last_try()) < kLongPause)
    return "";
  return fmt::format("{} ({}) takes no notifications until {}, which also stops the heartbeat: {}",
                     delivery.channel(), delivery.target(), format_rfc3339(until.floor_seconds()),
                     delivery.last_response());
}

Findings check_overflow(const store::OutboxOverflow& overflow, Instant now) {
  std::uint64_t dropped = overflow.unreported();
  if (overflow.has_reported_at() &&
      now - model::get_time(overflow.reported_at()) < kOverflowWarningTime)
    dropped += overflow.reported();
  if (dropped == 0) return {};
  return {make_finding(
      "notifications_dropped", "",
      fmt::format("the queue was full, and has recently dropped at least {} of its notifications",
                  dropped))};
}

}  // namespace

Result<OutboxStatus> read_outbox_status(const store::Reader& reader, Instant now) {
  OutboxStatus status;
  DK_ASSIGN(const auto failing, state::read_message<store::FailingDestinations>(
                                    reader, state::kFailingDestinationsKey));
  check_destinations(failing, &status);
  DK_ASSIGN(const auto overflow,
            state::read_message<store::OutboxOverflow>(reader, state::kOverflowKey));
  add_findings(&status.findings, check_overflow(overflow, now));
  DK_ASSIGN(const auto outbox, state::read_message<store::Outbox>(reader, state::kOutboxKey));
  if (outbox.count() == 0) return status;
  std::string throttled;
  const auto count = [&](std::string_view, const store::Notification& notification) {
    for (const store::Delivery& delivery : notification.deliveries()) {
      if (delivery.state() == store::Delivery::PENDING) ++status.pending;
      if (delivery.state() == store::Delivery::FAILED) ++status.failed;
      // Unlike the list of failing destinations, this outlasts every failover.
      const bool is_stuck = delivery.state() == store::Delivery::PENDING && delivery.tries() > 0;
      if (!is_stuck || !notification.is_ordered() || delivery.is_of_job()) continue;
      status.is_cut_off = true;
      if (throttled.empty()) throttled = describe_long_throttling(delivery);
    }
    return true;
  };
  DK_TRY(state::scan_prefix<store::Notification>(reader, std::string(state::kNotificationRows),
                                                 count));
  const auto is_reported = [](const Finding& one) { return one.is("notifications_failing"); };
  if (!throttled.empty() && std::ranges::none_of(status.findings, is_reported))
    status.findings.push_back(make_finding("notifications_failing", "", throttled));
  return status;
}

}  // namespace dkron::cluster
