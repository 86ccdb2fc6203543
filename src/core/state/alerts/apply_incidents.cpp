// Recording what destinations are sent about incidents. The leader decides it (leader/incidents).
#include <algorithm>
#include <utility>

#include "core/state/alerts/rules.h"
#include "core/state/cluster/outages.h"
#include "core/state/outbox/rules.h"

namespace dkron::state {
namespace {

constexpr std::size_t kOutageAlertLimitBytes = 32'768;

Result<void> change_incident(Txn& txn, const store::UpdateIncidentsCommand::Change& change) {
  store::Incident incident = change.incident();
  const std::string key = incidents_of(incident.destination()) + incident.key();
  DK_ASSIGN(const auto stored, txn.read<store::Incident>(key));
  if (stored.sequence() != change.previous_sequence()) return {};
  if (change.has_message()) {
    DK_ASSIGN(const std::uint64_t id, queue_incident_message(txn, change.message()));
    // The leader tries again when the outbox has room.
    if (id == 0) return {};
    incident.set_notification_id(id);
  }
  change.erases() ? txn.batch().erase(key) : txn.put(key, incident);
  return {};
}

}  // namespace

Result<Outcome> apply_update_incidents(Txn& txn, const store::UpdateIncidentsCommand& command) {
  if (command.has_state()) {
    DK_ASSIGN(const auto state, txn.read<store::AlertState>(kAlertStateKey));
    if (to_row_bytes(state) != to_row_bytes(command.previous_state()))
      return refuse(ErrorCode::Conflict, "another outage has been reported");
    txn.put(kAlertStateKey, command.state());
  }
  for (const auto& change : command.changes()) DK_TRY(change_incident(txn, change));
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
    if (std::ranges::count(reported.accepted_by(), name) == 0 &&
        std::cmp_less(reported.accepted_by_size(), kDestinationsLimit))
      reported.add_accepted_by(name);
  }
  txn.put(kAlertStateKey, state);
  DK_TRY(mark_alerted_outages(txn));
  return Outcome{};
}

}  // namespace dkron::state
