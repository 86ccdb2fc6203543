#include "core/state/cluster/outages.h"

#include <algorithm>
#include <utility>

#include "core/state/alerts/alert_rows.h"
#include "core/state/command_table.h"
#include "core/state/machine.h"
#include "core/state/txn.h"
#include "lib/base/text/lists.h"

namespace dkron::state {
namespace {

using store::Outage;

constexpr std::size_t kOutageReportLimitBytes = 8'192;
constexpr std::size_t kOutageAlertLimitBytes = 32'768;

bool is_long_enough(const Outage& outage) {
  return Duration(outage.until_ns() - outage.since_ns()) >= kShortestOutage;
}

// The servers of these causes are those that were unavailable.
bool is_about_availability(const Outage& outage) {
  return outage.cause() <= Outage::QUORUM_LOST;
}

void add_outage(Outage outage, store::Outages* outages) {
  auto& list = *outages->mutable_list();
  // Such an outage was measured by a clock that was ahead.
  while (!list.empty() && Duration(list.rbegin()->until_ns() - outage.until_ns()) > kClockBack)
    list.RemoveLast();
  if (!list.empty()) outage.set_since_ns(std::max(outage.since_ns(), list.rbegin()->until_ns()));
  if (is_long_enough(outage)) *list.Add() = std::move(outage);
  if (list.size() > kOutagesLimit) list.DeleteSubrange(0, 1);
}

// The new leader may have been away for longer than the cluster was without one.
void correct_outage(const Outage& seen, store::Outages* outages) {
  if (outages->list().empty()) return;
  Outage& outage = *outages->mutable_list()->rbegin();
  if (seen.since_term() >= outage.until_term() || seen.until_term() < outage.until_term() ||
      Duration(seen.since_ns() - outage.until_ns()) > kClockBack)
    return;
  if (Duration(seen.since_ns() - outage.since_ns()) > kOutagePrecision)
    outage.set_since_ns(seen.since_ns());
  // A server that returns much later has seen its own trouble.
  if (is_about_availability(seen) && Duration(seen.until_ns() - outage.until_ns()) < seconds(10))
    merge_outage_cause(seen, &outage);
  if (!is_long_enough(outage)) outages->mutable_list()->RemoveLast();
}

// An outage and the alert about it are reported separately, in any order.
Result<void> mark_alerted_outages(Txn& txn) {
  DK_ASSIGN(const auto alerts, txn.read<store::AlertState>(kAlertStateKey));
  if (!alerts.has_reported()) return {};
  DK_ASSIGN(auto outages, txn.read<store::Outages>(kOutagesKey));
  bool has_changed = false;
  for (Outage& outage : *outages.mutable_list()) {
    if (outage.has_alert() || outage.until_ns() < alerts.reported().since_ns() ||
        outage.since_ns() > alerts.reported().sent_at_ns())
      continue;
    outage.set_has_alert(true);
    has_changed = true;
  }
  if (has_changed) txn.put(kOutagesKey, outages);
  return {};
}

}  // namespace

void merge_outage_cause(const Outage& seen, Outage* outage) {
  const bool is_same_kind = seen.cause() == outage->cause() ||
                            (is_about_availability(seen) && is_about_availability(*outage));
  if (!is_same_kind && seen.cause() < outage->cause()) return;
  if (!is_same_kind) outage->clear_servers();
  outage->set_cause(std::max(outage->cause(), seen.cause()));
  for (const std::string& server : seen.servers()) {
    if (outage->servers_size() < kOutageServersLimit &&
        !std::ranges::contains(outage->servers(), server))
      outage->add_servers(server);
  }
  std::sort(outage->mutable_servers()->begin(), outage->mutable_servers()->end());
}

bool merge_outage_report(const store::ReportOutageCommand& report, store::Outages* outages) {
  const Outage& seen = report.outage();
  if (seen.since_ns() <= 0 || seen.until_ns() < seen.since_ns()) return false;
  const std::string before = outages->SerializeAsString();
  if (!report.is_from_leader()) {
    correct_outage(seen, outages);
  } else if (is_long_enough(seen)) {
    add_outage(seen, outages);
  }
  return outages->SerializeAsString() != before;
}

std::string_view outage_cause_name(Outage::Cause cause) {
  switch (cause) {
    case Outage::SUSPENDED: return "suspended";
    case Outage::STOPPED: return "stopped";
    case Outage::WITNESS_LEADING: return "witness_leading";
    case Outage::QUORUM_LOST: return "quorum_lost";
    case Outage::REGION_UNREACHABLE: return "active_region_unreachable";
    case Outage::DISK_FULL: return "disk_full";
    default: return "no_leader";
  }
}

std::string describe_outage_cause(const Outage& outage) {
  const std::string servers = joined(outage.servers());
  const std::string were = servers + (outage.servers_size() == 1 ? " was" : " were");
  switch (outage.cause()) {
    case Outage::SUSPENDED: return were + " suspended or blocked";
    case Outage::STOPPED: return were + " not running";
    case Outage::WITNESS_LEADING: return "only a witness had the current state";
    case Outage::QUORUM_LOST: return "quorum was lost (" + servers + " down or unreachable)";
    case Outage::REGION_UNREACHABLE: return "the active region was unreachable";
    case Outage::DISK_FULL: return "the disk of " + servers + " was full or could not be written";
    default: return "no leader was able to schedule";
  }
}

Result<Outcome> apply_report_outage(Txn& txn, const store::ReportOutageCommand& command) {
  if (command.ByteSizeLong() > kOutageReportLimitBytes)
    return refuse(ErrorCode::TooLarge, "the report of an outage exceeds 8 KiB");
  DK_ASSIGN(auto outages, txn.read<store::Outages>(kOutagesKey));
  if (merge_outage_report(command, &outages)) txn.put(kOutagesKey, outages);
  DK_TRY(mark_alerted_outages(txn));
  return Outcome{};
}

Result<void> prepare_outage_alert(const PrepareContext&, store::OutageAlert* alert) {
  if (alert->ByteSizeLong() <= kOutageAlertLimitBytes) return {};
  return fail(ErrorCode::TooLarge, "the alert about an outage exceeds 32 KiB");
}

// Several servers may report one outage, and each may do so twice.
Result<Outcome> apply_outage_alert(Txn& txn, const store::OutageAlert& command) {
  DK_ASSIGN(auto state, txn.read<store::AlertState>(kAlertStateKey));
  if (command.sent_at_ns() <= state.outages_until_ns()) return Outcome{};
  if (!state.has_reported()) *state.mutable_reported() = command;
  store::OutageAlert& reported = *state.mutable_reported();
  reported.set_sent_at_ns(std::max(reported.sent_at_ns(), command.sent_at_ns()));
  for (const std::string& name : command.accepted_by()) {
    if (!std::ranges::contains(reported.accepted_by(), name) &&
        std::cmp_less(reported.accepted_by_size(), kDestinationsLimit))
      reported.add_accepted_by(name);
  }
  txn.put(kAlertStateKey, state);
  DK_TRY(mark_alerted_outages(txn));
  return Outcome{};
}

}  // namespace dkron::state
