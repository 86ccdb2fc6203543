// What follows from the status of a job's `needs` for one time, and how it reads to people.
// needs/judge.h finds that status. Pure functions, thread-safe.
#pragma once

#include <string>

#include "backfill.pb.h"
#include "core/state/changes.h"
#include "core/state/start/facts.h"

namespace dkron::state {

using NeedStatuses = google::protobuf::RepeatedPtrField<store::NeedStatus>;

struct NeedsVerdict {
  NeedsState state = NeedsState::Met;
  store::NeedStatus unmet{};  // The one whose max_wait ends first.
  Instant deadline{};         // When it does.
};

// max_wait counts from `since`. For a run that is in progress or still to come, it counts from
// `progressed_at` if that is later, so that one backfill can follow another.
NeedsVerdict weigh_needs(const NeedStatuses& needs, Instant since, Instant now,
                         Instant progressed_at = {});
NeedsVerdict weigh_needs(const NeedStatuses& needs, const store::Backfill& backfill, Instant now);

bool is_met(const store::NeedStatus& status);
// Without anybody's help: its run is in progress or still to come.
bool may_still_succeed(const store::NeedStatus& status);
// Whether the time of this row is waiting for its needs.
bool is_awaiting_needs(const store::LedgerRow& row);

// For the API: "partially_failed".
std::string need_state_name(store::NeedStatus::State state);
// "job export failed for 2026-01-05T02:00:00Z". No text names another job than the needed one.
std::string describe_need(const store::NeedStatus& status);
// A sentence with a leading space that says how to meet the need. Empty if it only takes time.
std::string advise_on_need(const store::NeedStatus& status);
// Completes "It was skipped ...". A max_wait of 0 means that too many times were already waiting.
std::string describe_skip_for_need(const store::NeedStatus& status);
// A sentence with a leading space that says how to run the job for that time.
std::string advise_on_skip(const std::string& job, Instant time);
Alert unmet_need_alert(const store::JobState& job, const store::NeedStatus& status, Instant time,
                       Instant now);

}  // namespace dkron::state
