// Says in a sentence what became of one entry of a job's ledger. Pure functions, thread-safe.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "domain/auth/authorize.h"
#include "roles/api/runs/ledger_entries.h"

namespace dkron::api {

// Completes "It did not run because ", up to the full stop, and adds the advice.
std::string explain_reason(store::LedgerRow::Reason reason);
// For an entry without a run, the text starts with "It ". `advice` is that of
// read_skip_advice(), or nullopt for a text without any advice.
std::string explain_entry(const LedgerEntry& entry, const model::Job& job, Instant at,
                          const store::SchedulerState& scheduler,
                          const std::optional<std::string>& advice);
// Completes "The run ...".
std::string explain_waiting(const WaitingRun& run);

// It has no recorded run, but may have had one.
bool is_uncertain(const LedgerEntry& entry);
Duration lateness_of(const store::LedgerRow& row);
void hide_blocker(const auth::Principal& caller, store::LedgerRow* row);
// Of a job that the caller may not read, only the name stays, which the definition shows too.
void hide_need(const auth::Principal& caller, store::NeedStatus* status);

}  // namespace dkron::api
