// Recording what destinations are sent about incidents. The leader decides it (leader/incidents).
#include <utility>

#include "core/state/alerts/rules.h"
#include "core/state/outbox/rules.h"

namespace dkron::state {
namespace {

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

}  // namespace dkron::state
