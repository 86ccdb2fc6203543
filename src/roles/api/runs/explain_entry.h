// Says in a sentence what became of one entry of a job's ledger. Pure functions, thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "domain/auth/authorize.h"
#include "roles/api/runs/ledger_entries.h"

namespace dkron::api {

// Completes "It did not run because ...".
inline constexpr std::string_view kParentLostText =
    "its parent's run had already been recorded as lost when the node reported its success";

// For an entry without a run, the text starts with "It ".
std::string explain_entry(const LedgerEntry& entry, const model::Job& job, Instant at,
                          const store::SchedulerState& scheduler);
// Completes "The run ...".
std::string explain_waiting(const WaitingRun& run);

// It has no recorded run, but may have had one.
bool is_uncertain(const LedgerEntry& entry);
Duration lateness_of(const store::LedgerRow& row);
void hide_blocker(const auth::Principal& caller, store::LedgerRow* row);
// Of a job that the caller may not read, only the name stays, which the definition shows too.
void hide_need(const auth::Principal& caller, store::NeedStatus* status);

}  // namespace dkron::api
