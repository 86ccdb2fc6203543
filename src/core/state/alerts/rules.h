// The apply rules of destinations, silences and incidents.
#pragma once

#include "core/state/alerts/alert_rows.h"
#include "core/state/txn.h"

namespace dkron::state {

// apply_destinations.cpp
Result<void> validate_destination(const store::Destination& row);
Result<void> prepare_set_destination(const PrepareContext& context,
                                     store::SetDestinationCommand* command);
Result<Outcome> apply_set_destination(Txn& txn, const store::SetDestinationCommand& command);
Result<Outcome> apply_delete_destination(Txn& txn, const store::DeleteDestinationCommand& command);

// apply_silences.cpp
Result<void> prepare_add_silence(const PrepareContext& context, store::Silence* silence);
Result<Outcome> apply_add_silence(Txn& txn, const store::Silence& command);
Result<Outcome> apply_delete_silence(Txn& txn, const store::DeleteSilenceCommand& command);

// apply_incidents.cpp
Result<Outcome> apply_update_incidents(Txn& txn, const store::UpdateIncidentsCommand& command);

}  // namespace dkron::state
