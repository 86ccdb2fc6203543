// Recovery: makes the state that one server holds the beginning of a new group, after a majority of
// the old one was lost.
//
// The log is not mended: beside it a new state and a new log are made, which begins with a snapshot
// of everything that the old one held. Its term lies far above all that a lost server can have
// reached, and its recovery epoch keeps servers from before away, so no two servers ever hold
// different entries at one index and term. In the data directory:
//
//   recovery.making/   prepared; worth nothing, thrown away by the next attempt
//   recovery.ready/    complete and synced: from here on the recovery is done, at the next start if
//                      need be
//   recovery.backup-<time>/   what was there before: raft/, store/, identity.json, and
//                      peers.json.done, so that who puts the old files back does not recover again
//   joins-only         this server began empty, and is to join the group, not to found one
//
// All calls block on the disk, and are made by whoever holds the lock of the data directory.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "coordination/recover/backup/backup_report.h"
#include "coordination/recover/join_mark.h"
#include "coordination/rpc/recovery_calls.h"
#include "lib/base/clock.h"
#include "lib/base/error.h"
#include "lib/base/file.h"
#include "storage/raft/log/offline_log.h"
#include "storage/raft/node.h"

namespace dkron::recover {

// The terms that one recovery leaves free for lost servers.
inline constexpr std::uint64_t kTermStep = std::uint64_t{1} << 20;
// And the indexes, since what runs carry as their fence comes from them and must grow.
inline constexpr std::uint64_t kIndexStep = std::uint64_t{1} << 20;

struct Order {
  Path data_directory;
  std::string node_name;  // Of this server; its directory may still bear another name.
  std::string address;    // host:port that it advertises; empty: not known.
  std::string way;        // For the record, with `by`; see store.proto.
  std::string by;
  // The group to come, for the record; this server alone votes at first.
  std::vector<raft::Server> peers;
  // Entries behind it are dropped; nullopt: none. InvalidArgument when the state on disk holds
  // more.
  std::optional<std::uint64_t> up_to;
  // The operator knows that damage has cost entries that were committed. Else Corrupt.
  bool despite_losses = false;
  // Whether the cluster starts with its scheduler paused. By default, only a takeover does.
  std::optional<bool> is_paused;

  // Of an online recovery; see rpc::RecoveryOrder. A fence in the data directory is overruled too.
  std::optional<std::uint64_t> expected_last_index{};  // Conflict when the log ends elsewhere.
  std::map<std::string, rpc::LogEnd> followers{};
  std::uint64_t overruled_epoch = 0;
  std::vector<raft::Server> overruled_servers{};

  // The continuous backup to take newer entries from; empty: none. Without an end, which only a
  // plan can set, the recovery takes what it can read.
  std::string backup_location{};
  rpc::BackupEnd backup_end{};
  Instant stopped_at{};  // See Plan.
};

struct Report {
  raft::Identity old_identity;
  std::uint64_t digest = 0;  // See digest_of().
  std::uint64_t epoch = 0;
  std::uint64_t new_term = 0;
  std::vector<raft::Server> old_configuration;
  std::uint64_t last_index = 0;
  std::uint64_t last_term = 0;
  std::uint64_t certain_index = 0;  // Known to be committed.
  std::uint64_t kept_index = 0;
  std::uint64_t replayed_entries = 0;  // That the state had not seen yet.
  bool is_paused = false;
  BackupReport continuous_backup{};
};

// Tells whether two servers of one group have the same peers.json.
std::uint64_t digest_of(const raft::Identity& identity, const std::vector<raft::Server>& peers);

// The epoch of a new recovery. The later epoch always wins, and epochs compare as numbers: by the
// count of recoveries, then by the amount of log that was kept, and last by `random`.
// `latest_epoch` is the latest one that the server knows, its own or the one that fenced it.
std::uint64_t epoch_after(std::uint64_t latest_epoch, std::uint64_t kept_index,
                          std::uint64_t random);

// Makes the new state and log, read once more when they are on disk. Nothing counts yet. Errors:
// InvalidArgument with the original's words for a directory without state; Corrupt with what is
// damaged; Io.
Result<Report> prepare(const Order& order, const Clock& clock);
// Where things are prepared: raft/, store/ and identity.json, each to take the place of the old
// one.
Path preparation(const Path& data_directory);
// The state that was prepared: a directory for store::Store::open().
Path prepared_state(const Path& data_directory);
// For a server that does not go on with its own data: none, and the mark that it only joins.
Result<void> prepare_empty(const Path& data_directory, const JoinTarget& target = {});
// Throws away what was prepared.
Result<void> give_up(const Path& data_directory);

// From here on the recovery is done. Nobody may have the prepared state open.
Result<void> decide(const Path& data_directory);
// Whether a decided recovery waits to be finished.
bool is_decided(const Path& data_directory);

// Conflict: one does, so that what lies in its places is neither the old nor the new.
Result<void> check_finished(const Path& data_directory);

// Puts what was decided in its place; may be called again after a crash at any point. Returns where
// the old files are: an empty path when there were none, or when nothing was decided.
Result<Path> finish(const Path& data_directory);

// Moves the data to a backup, and leaves an empty server that only joins. Returns the backup.
// The server joins no recovery epoch of its cluster before `min_epoch`.
Result<Path> reset(const Path& data_directory, const std::string& gossip_address,
                   std::uint64_t min_epoch);

// The newest directory with old files that a recovery has left; empty: there is none.
std::string find_backup(const Path& data_directory);
// The newest one whose data is of this recovery epoch.
std::string find_backup(const Path& data_directory, std::uint64_t recovery_epoch);

}  // namespace dkron::recover
