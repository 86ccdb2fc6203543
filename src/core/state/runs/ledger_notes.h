// What is stored alongside a job's ledger rows, from kRunReportsVersion on: launches that were
// reported after a recovery, dismissals, and whether the job has times that may have run.
//
// A ledger row can cover a range of times, and an apply rule cannot split it, because that depends
// on a time zone. Readers therefore combine these rows with the ledger. Reads the disk: worker
// threads and the Raft thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "lib/base/time.h"
#include "reports.pb.h"
#include "storage/store/store.h"

namespace dkron::state {

class Txn;
struct LostHistory;

inline constexpr std::string_view kReportedTimeRows = "y/l/";
inline constexpr std::string_view kLedgerNotesRows = "y/d/";
inline constexpr std::string_view kUncertainTimesRows = "y/u/";

// For each job. These limits are part of the replicated semantics.
inline constexpr std::uint32_t kReportedTimesLimit = 10'000;
inline constexpr int kDismissalsLimit = 2'000;
inline constexpr std::size_t kUncertainRowsLimit = 100;  // Kept beyond kLedgerRowsLimit.

// The key of the job's row of one of these kinds, or the prefix of its rows.
std::string note_key(std::string_view rows, std::uint64_t uid);
std::string reported_time_key(std::uint64_t uid, Instant time);

using ReportedTimes = std::map<Instant, store::ReportedTime>;
Result<ReportedTimes> list_reported_times(const store::Reader& reader, std::uint64_t uid);
Result<store::LedgerNotes> read_ledger_notes(const store::Reader& reader, std::uint64_t uid);
// One that covers the whole range, or null.
const store::LedgerNotes::Dismissal* find_dismissal(const store::LedgerNotes& notes, Instant first,
                                                    Instant last);

// Until when servers may have done work that a recovery or a restore has lost. Zero if none has.
Result<Instant> find_lost_history_end(const store::Reader& reader);

// The time after which the old servers of the last recovery have launched nothing for the job that
// they have not reported. Nullopt unless that is certain.
Result<std::optional<Instant>> find_reports_start(const store::Reader& reader, std::uint64_t uid);

// The same by the journals of the nodes that could have run `job`, which is the root `uid` or one
// of its steps.
Result<std::optional<Instant>> find_journals_start(const store::Reader& reader,
                                                   const LostHistory& lost, std::uint64_t uid,
                                                   const store::JobDefinition& job);

// Records that scheduled times of the job from `first` on may have run.
Result<void> note_uncertain_times(Txn& txn, std::uint64_t uid, const store::Time& first);

}  // namespace dkron::state
