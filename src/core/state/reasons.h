// The one table of the reasons why a time did not run, or not at once.
//
// A new reason is a value of store::LedgerRow::Reason and a row in reasons.cpp. The tables of the
// manual and the web UI are generated from it by reasons_test.cpp. Pure functions, thread-safe.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "store.pb.h"

namespace dkron::state {

// The questions that code asks about a reason. Apply rules ask most of them, so an existing
// reason's answers change only with a cluster version.
enum ReasonTrait : std::uint16_t {
  kMarksJob = 1 << 0,        // It sets the job's last_missed, so the job needs attention.
  kNotifies = 1 << 1,        // It raises the event `missed`.
  kMayHaveRun = 1 << 2,      // The state that would have its outcome was lost or replaced.
  kPastDeadline = 1 << 3,    // The time passed its job's own deadline.
  kRecordsFailure = 1 << 4,  // A failed execution stands for the time in lists and notifications.
  kStillWaits = 1 << 5,      // Without a run, the time is still to get one.
  kOverlaps = 1 << 6,        // The job's own limit on its runs skipped the time.
  kOutsidePeriod = 1 << 7,   // The job excludes the time by starts_at or expires_at.
  kBlocksSteps = 1 << 8,     // A root that misses a time like this blocks the steps below it.
  kHasOwnAlert = 1 << 9,     // Its rule raises `missed` itself, with further particulars.
  kOutageMayCause = 1 << 10,
  kOwed = 1 << 11,        // The time is owed.
  kOwedIfEach = 1 << 12,  // Only if each time must succeed, or with kOverlaps, if a run hangs.
};

struct ReasonRow {
  store::LedgerRow::Reason reason;
  std::string_view name;  // In the API and in metrics. Programs depend on it.
  unsigned traits;
  std::string_view title;
  std::string_view sentence;  // Completes "It did not run because ...".
  std::string_view awaited;   // Completes "waiting for ..."; "{pool}" is the name of the pool.
  std::string_view advice;    // Empty if there is nothing to do.
};

// In the order of their numbers, from NONE.
std::span<const ReasonRow> all_reasons();
// A reason of a later release has no name and no traits.
const ReasonRow& reason_row(store::LedgerRow::Reason reason);

inline bool has_trait(store::LedgerRow::Reason reason, unsigned any_of) {
  return (reason_row(reason).traits & any_of) != 0;
}
inline std::string_view reason_name(store::LedgerRow::Reason reason) {
  return reason_row(reason).name;
}
inline bool may_have_run(store::LedgerRow::Reason reason) {
  return has_trait(reason, kMayHaveRun);
}
inline bool is_cancellation(store::LedgerRow::Reason reason) {
  return reason == store::LedgerRow::CANCELED || reason == store::LedgerRow::DEQUEUED;
}
// Whether a later run has taken its place.
inline bool is_superseded(store::LedgerRow::Reason reason) {
  return reason == store::LedgerRow::SUPERSEDED || reason == store::LedgerRow::NO_NODE;
}
inline bool is_past_deadline(store::LedgerRow::Reason reason) {
  return has_trait(reason, kPastDeadline);
}
// Whether the job's own settings asked for the skip or the wait.
inline bool is_intended(store::LedgerRow::Reason reason) {
  return has_trait(reason, kStillWaits | kOverlaps | kOutsidePeriod);
}

// Completes "waiting for ...". `pool` is empty for a run without one.
std::string awaited_text(store::LedgerRow::Reason reason, std::string_view pool);

}  // namespace dkron::state
