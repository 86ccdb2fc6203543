// What a data directory holds, for whoever has to choose among those that are left.
//
// Read-only: nothing of it is mended or moved, so it may be asked of a directory whose server runs;
// the answer is then a moment's view. Blocks on the disk, and reads the whole state to compare its
// checksums.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "coordination/recover/backup/backup_report.h"
#include "coordination/recover/outlook.h"
#include "lib/base/error.h"
#include "lib/base/file.h"
#include "lib/base/time.h"
#include "storage/raft/node.h"

namespace dkron::recover {

// An entry of the log in words.
struct ToldEntry {
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  std::vector<std::string> commands;  // `job "backup" created`; empty: none that changes the state.
  bool is_by_people = false;          // One of them is; the others come from the schedule.

  bool operator==(const ToldEntry&) const = default;
};

struct SnapshotVerdict {
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  Instant taken_at;
  std::string problem;  // Empty: manifest and files are whole.

  bool operator==(const SnapshotVerdict&) const = default;
};

// Where a term begins in the log. Two logs are equal up to the last place where their terms are.
struct TermStart {
  std::uint64_t term = 0;
  std::uint64_t first_index = 0;

  bool operator==(const TermStart&) const = default;
};

struct Inspection {
  std::string node_name;  // Empty: the directory was never part of a cluster.
  std::uint64_t cluster_id = 0;
  std::uint64_t recovery_epoch = 0;
  bool has_peers_file = false;
  bool is_witness = false;
  bool has_leader = false;  // The server runs, and knows one.
  std::string backup;       // Where the data lies that a recovery has put aside; empty: nowhere.
  std::string damage;       // Why the log cannot be used, and the rest is zero; empty: it can.

  std::uint64_t term = 0;        // Current; may have grown in elections that nobody won.
  std::uint64_t last_term = 0;   // Of the last entry. The larger pair (last_term, last_index)
  std::uint64_t last_index = 0;  // holds the most.
  std::uint64_t first_index = 0;
  std::uint64_t certain_index = 0;  // What lies behind it may have been committed, or not.
  Instant news_at;                  // When the server last heard of a change; zero: not known.
  // Up to here entries were committed that this log has lost by damage; 0: none.
  std::uint64_t missing_up_to = 0;
  std::vector<TermStart> terms;  // Oldest first; begins with the snapshot's, if there is one.
  std::vector<SnapshotVerdict> snapshots;  // Newest first.
  std::vector<raft::Server> configuration;
  std::uint64_t configuration_index = 0;

  std::uint64_t applied_index = 0;  // Of the state on disk; the log has the rest.
  std::uint64_t jobs = 0;           // In that state.
  std::string state_problem;        // Why no state can be had of it; empty: every block was read.
  // Why a server does not start as things are, although nothing is lost; empty: it does.
  std::string start_problem;

  // Where the last recovery has put what it took over; 0: there was none.
  std::uint64_t recovery_index = 0;
  std::vector<ToldEntry> since_recovery;  // That the log still has, at most kToldEntries.

  std::vector<ToldEntry> uncertain;  // Behind certain_index, at most kToldEntries.
  std::string digest;                // Changes when what a recovery would start from has changed.

  std::uint64_t fenced_by = 0;  // The recovery epoch that fenced the server; 0: none.
  Outlook outlook;              // Set by the functions of full_report.h.
  // The IDs of the keys in the server's secrets-key-file, if they are known.
  std::optional<std::vector<std::string>> secret_keys;

  // Set by the functions of full_report.h. This outlook includes what the backup adds.
  BackupReport continuous_backup;
  Outlook backup_outlook;
};

inline constexpr std::size_t kToldEntries = 1'000;

// NotFound: there is no such directory. Conflict: a recovery was cut off in it, and is to be
// finished first.
Result<Inspection> inspect(const Path& data_directory);

// The server that runs there has applied the log up to `index`, which was committed therefore.
void take_applied(std::uint64_t index, Inspection* inspection);

// The entries in [first, last] that the log still has, at most kToldEntries.
Result<std::vector<ToldEntry>> tell_entries(const Path& data_directory, std::uint64_t first,
                                            std::uint64_t last);

struct Lines {
  std::string text;
  std::size_t left_out = 0;  // Commands.
};
// A line for each command, at most `limit`; when there are more, what people did comes first.
// Entries that change nothing (barriers, configurations) are not worth one.
Lines lines_of(const std::vector<ToldEntry>& entries, std::size_t limit);
// At most 20, and how many more there are.
std::string lines_of(const std::vector<ToldEntry>& entries);

// Whether a recovery can go on with it.
bool is_usable(const Inspection& inspection);

// A sentence on what the directory is good for.
std::string verdict(const Inspection& inspection);

}  // namespace dkron::recover
