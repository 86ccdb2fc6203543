#include "coordination/recover/recovery.h"

#include <sys/stat.h>

#include <algorithm>
#include <bit>
#include <functional>

#include "coordination/recover/backup/backup_replay.h"
#include "coordination/recover/fence.h"
#include "coordination/recover/left_behind.h"
#include "coordination/recover/new_epoch.h"
#include "coordination/recover/replay.h"
#include "coordination/recover/state_source.h"
#include "core/state/cluster/regions.h"
#include "core/state/cluster/scheduler_pause.h"
#include "core/state/commands.h"
#include "core/state/machine.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"
#include "lib/base/checksum.h"
#include "lib/base/random.h"
#include "lib/base/try.h"
#include "storage/raft/identity.h"
#include "storage/raft/log/log_files.h"
#include "storage/store/offline.h"
#include "storage/store/store.h"

namespace dkron::recover {
namespace {

// Nobody calls it there: a server alone tells its own address when it starts.
constexpr const char* kAnyAddress = "127.0.0.1:6868";
constexpr const char* kBackupPrefix = "recovery.backup-";

Path making(const Path& data) {
  return data / "recovery.making";
}
Path ready(const Path& data) {
  return data / "recovery.ready";
}

Result<void> discard(const Path& path) {
  std::error_code error;
  std::filesystem::remove_all(path, error);
  if (error) return fail_errno(path.string(), error.value());
  return {};
}

// Into a directory of the same file system. What is not there (any more) has been moved already.
Result<void> relocate(const Path& from, const Path& to) {
  std::error_code error;
  if (!std::filesystem::exists(from, error)) return {};
  std::filesystem::rename(from, to, error);
  if (error) return fail_errno(from.string(), error.value());
  return {};
}

constexpr int kRankBits = 23;
constexpr int kExactBits = 18;

// Grows with the index, of which it has the first 18 digits, and fits into kRankBits.
std::uint64_t rank_of(std::uint64_t index) {
  const int shift = std::max(static_cast<int>(std::bit_width(index)) - kExactBits, 0);
  return (static_cast<std::uint64_t>(shift) << (kExactBits - 1)) + (index >> shift);
}

// Applies the entry that records the recovery, and returns the snapshot's manifest.
Result<std::string> record_recovery(state::Machine& machine, const store::Reader& rows,
                                    const Order& order, const store::Recovery& record,
                                    Report* report) {
  store::RecordRecoveryCommand command;
  *command.mutable_recovery() = record;
  std::vector<raft::Command> commands{state::make_command(state::Kind::RecordRecovery, command)};
  store::RaiseFenceCommand raise;
  *raise.mutable_now() = record.at();
  commands.push_back(state::make_command(state::Kind::RaiseFence, raise));
  DK_ASSIGN(const auto regions, state::read_regions(rows));
  report->is_paused = order.is_paused.value_or(state::is_takeover(regions, record));
  if (report->is_paused)
    commands.push_back(state::make_pause_command(model::get_time(record.at()), order.by));
  std::vector<raft::CommandView> views;
  for (const raft::Command& one : commands)
    views.push_back({one.kind, one.version, 0, one.payload});
  DK_TRY(machine.apply(first_index_of(*report), views));
  return machine.take_snapshot();
}

Result<std::uint64_t> kept_index(const Order& order, const raft::LogContents& log,
                                 std::uint64_t found_index) {
  const std::uint64_t last = std::max(log.last_index(), found_index);
  if (!order.up_to || *order.up_to >= last) return last;
  if (*order.up_to >= found_index) return *order.up_to;
  return fail(ErrorCode::InvalidArgument,
              "cannot discard entries at or before index " + std::to_string(found_index) +
                  ": they are committed and already applied to the state on disk");
}

// The switch renames them, which no mount allows.
Result<void> check_not_mounted(const Path& data) {
  struct stat whole {
  }, part{};
  for (const char* name : {"raft", "store"}) {
    const Path path = data / name;
    if (::stat(data.c_str(), &whole) != 0 || ::stat(path.c_str(), &part) != 0) continue;
    if (whole.st_dev == part.st_dev) continue;
    return fail(ErrorCode::Conflict, path.string() +
                                         " is on a separate file system and cannot be replaced. "
                                         "Copy the whole data directory to one file system first");
  }
  return {};
}

Result<void> begin(const Path& data) {
  DK_TRY(check_not_mounted(data));
  DK_TRY(discard(making(data)));
  return make_directories(making(data));
}

// Whether damage has cost entries that were committed, which the operator has to agree to.
Result<void> check_losses(const Order& order, const raft::LogContents& log, std::uint64_t held) {
  if (log.missing_up_to <= held || order.despite_losses) return {};
  return fail(ErrorCode::Corrupt,
              "the Raft log is damaged and lacks committed entries " + std::to_string(held + 1) +
                  " to " + std::to_string(log.missing_up_to) +
                  ". Use another survivor, or accept the loss with `dkron recover plan --up-to " +
                  std::to_string(held) + "`");
}

// Gives the manifest of the new state, and fills what it tells into the report.
Result<std::string> carry_over(const Order& order, const raft::LogContents& log, const Clock& clock,
                               Report* report) {
  DK_ASSIGN(const auto found, find_state(order.data_directory, log));
  const std::uint64_t held = std::max(log.last_index(), found.applied_index);
  DK_TRY(check_log_unchanged(order, held));
  const Path target = prepared_state(order.data_directory);
  if (!found.database.empty()) DK_TRY(store::copy_offline(found.database, target / "db"));
  DK_ASSIGN(const auto store, store::Store::open(target));
  DK_ASSIGN(auto machine, state::Machine::open(*store, [](state::Changes, std::uint64_t) {}));
  const raft::Identity& old = report->old_identity;
  BackupReport& backup = report->continuous_backup;
  if (BackupSource source(order.backup_location); !source.location().empty()) {
    DK_ASSERT(!order.up_to);
    DK_ASSIGN(report->replayed_entries, replay(*machine, log, log.certain_index));
    const SurvivorCopy survivor{
        old.node_name, {old.cluster_id, old.recovery_epoch}, log, *machine, store->reader()};
    DK_ASSIGN(backup, replay_backup(source, survivor, order.backup_end));
  }
  DK_TRY(check_losses(order, log, std::max(held, backup.last_index)));
  DK_ASSIGN(report->kept_index,
            backup.is_newer() ? backup.last_index : kept_index(order, log, found.applied_index));
  DK_ASSIGN(const auto replayed, replay(*machine, log, report->kept_index));
  report->replayed_entries += replayed;
  report->epoch = epoch_after(std::max(old.recovery_epoch, order.overruled_epoch),
                              report->kept_index, system_random().next());
  report->certain_index = std::max({log.certain_index, found.applied_index, backup.last_index});
  const store::Recovery record = record_of(order, *report, clock.wall());
  return record_recovery(*machine, store->reader(), order, record, report);
}

Result<void> make_log(const Order& order, const Report& report, std::string manifest) {
  const Path directory = making(order.data_directory) / "raft";
  raft::LoggedSnapshot snapshot;
  snapshot.index = first_index_of(report);
  snapshot.term = report.new_term;
  snapshot.configuration_index = snapshot.index;
  snapshot.configuration = {{raft::server_id(order.node_name), order.node_name,
                             order.address.empty() ? kAnyAddress : order.address, true}};
  snapshot.manifest = std::move(manifest);
  DK_TRY(raft::write_fresh_log(directory, report.new_term, snapshot));
  DK_ASSIGN(auto again, raft::read_log(directory, order.data_directory / "recovery.reading"));
  const bool is_whole = again.term == report.new_term && again.last_index() == snapshot.index &&
                        again.snapshot && again.snapshot->manifest == snapshot.manifest;
  if (!is_whole)
    return fail(ErrorCode::Corrupt,
                "cannot verify the new Raft log: the data read back differs from the data written. "
                "Check the disk");
  raft::Identity identity = report.old_identity;
  identity.node_name = order.node_name;
  identity.recovery_epoch = report.epoch;
  return raft::write_identity(directory, {identity, false});
}

// The log is copied to be read, and applied to a state that shares its files with the old one.
std::uint64_t needed_bytes(const Path& data) {
  constexpr std::uint64_t kStateBytes = std::uint64_t{32} << 20;
  std::uint64_t log_bytes = 0;
  std::error_code error;
  for (const auto& file : std::filesystem::directory_iterator(data / "raft", error)) {
    const std::uintmax_t size = file.file_size(error);
    if (!error) log_bytes += size;
  }
  return 2 * log_bytes + kStateBytes;
}

// Behind a step that failed, since a smaller room may do.
Error with_advice(Error error, const Path& data) {
  std::error_code ignored;
  const std::filesystem::space_info disk = std::filesystem::space(data, ignored);
  const std::uint64_t needed = needed_bytes(data);
  if (ignored || disk.available >= needed) return error;
  const auto in_mb = [](std::uint64_t bytes) { return std::to_string((bytes >> 20) + 1) + " MB"; };
  error.message += ". The file system of " + data.string() + " has less than " +
                   in_mb(disk.available) + " free, and the recovery needs up to " + in_mb(needed) +
                   ". Free disk space and try again. Nothing was changed";
  return error;
}

Result<Report> make_all(Order order, const Clock& clock) {
  const Path& data = order.data_directory;
  DK_ASSIGN(auto stored, raft::read_identity(data / "raft"));
  DK_ASSIGN(auto log, raft::read_log_despite_damage(data / "raft", data / "recovery.reading"));
  if (!stored || stored->is_founding || log.is_empty()) {
    return fail(ErrorCode::InvalidArgument,
                "refused to recover cluster with no initial state, this is probably an operator "
                "error");
  }
  DK_ASSIGN(const auto fence, read_fence(data));
  if (fence) overrule(*fence, &order);
  DK_TRY(begin(data));
  Report report;
  report.old_identity = stored->identity;
  report.old_configuration = log.configuration;
  report.last_index = log.last_index();
  report.last_term = log.last_term();
  report.digest = digest_of(report.old_identity, order.peers);
  report.new_term = term_after(std::max(log.term, report.last_term));
  DK_ASSIGN(auto manifest, carry_over(order, log, clock, &report));
  DK_TRY(make_log(order, report, std::move(manifest)));
  LeftBehind left = left_behind_by(order, report);
  if (fence) left.previous_address = fence->own_address;
  DK_TRY(note_left_behind(making(data) / "raft", left));
  return report;
}

}  // namespace

// The random part keeps two recoveries from copies of the same data apart.
std::uint64_t epoch_after(std::uint64_t latest_epoch, std::uint64_t kept_index,
                          std::uint64_t random) {
  constexpr int kRandomBits = raft::kRecoveryCountShift - kRankBits;
  const std::uint64_t count = raft::recovery_count(latest_epoch) + 1;
  return (count << raft::kRecoveryCountShift) | (rank_of(kept_index) << kRandomBits) |
         (random >> (64 - kRandomBits));
}

std::uint64_t digest_of(const raft::Identity& identity, const std::vector<raft::Server>& peers) {
  std::vector<std::string> lines;
  for (const raft::Server& peer : peers) {
    lines.push_back(peer.node_name + "\n" + peer.address + (peer.is_voter ? "\n+" : "\n-"));
  }
  std::sort(lines.begin(), lines.end());
  std::string text =
      std::to_string(identity.cluster_id) + "\n" + std::to_string(identity.recovery_epoch) + "\n";
  for (const std::string& line : lines) text += line + "\n";
  return checksum64(text);
}

Path preparation(const Path& data) {
  return making(data);
}
Path prepared_state(const Path& data) {
  return making(data) / "store";
}

Result<void> give_up(const Path& data) {
  DK_TRY(discard(data / "recovery.reading"));
  return discard(making(data));
}

Result<Report> prepare(const Order& order, const Clock& clock) {
  auto report = make_all(order, clock);
  if (report) return report;
  static_cast<void>(give_up(order.data_directory));  // What is left the next attempt removes.
  return fail(with_advice(std::move(report.error()), order.data_directory));
}

Result<void> prepare_empty(const Path& data, const JoinTarget& target) {
  DK_TRY(begin(data));
  for (const char* part : {"raft", "store"}) {
    DK_TRY(make_directories(making(data) / part));
  }
  return write_join_mark(making(data), target);
}

Result<Path> reset(const Path& data, const std::string& gossip_address, std::uint64_t min_epoch) {
  const auto stored = raft::read_identity(data / "raft");
  const std::uint64_t cluster_id = stored && *stored ? (*stored)->identity.cluster_id : 0;
  DK_TRY(prepare_empty(data, {gossip_address, cluster_id, min_epoch}));
  DK_TRY(decide(data));
  return finish(data);
}

Result<void> decide(const Path& data) {
  DK_TRY(discard(ready(data)));
  DK_TRY(relocate(making(data), ready(data)));
  return fsync_directory(data);
}

bool is_decided(const Path& data_directory) {
  std::error_code error;
  return std::filesystem::exists(ready(data_directory), error);
}

Result<void> check_finished(const Path& data) {
  if (!is_decided(data)) return {};
  return fail(ErrorCode::Conflict,
              "a recovery of " + data.string() +
                  " was interrupted. To complete it, start the server or run `dkron recover apply` "
                  "again. The interruption lost no data");
}

// Each step finds out by itself whether it was done: what is in the backup is the old, what is
// still in recovery.ready/ is the new, and the order is that of the lines.
Result<Path> finish(const Path& data) {
  if (!is_decided(data)) return Path();
  std::error_code error;
  const Path plan = ready(data) / "backup";
  auto name = read_file(plan, 256);
  if (!name) {
    const std::string fresh =
        kBackupPrefix + std::to_string(system_clock().wall().unix_nanos() / 1'000'000);
    DK_TRY(write_file_durably(plan, fresh));
    name = fresh;
  }
  const Path backup = data / *name;
  DK_TRY(make_directories(backup));
  // A server that begins empty has no identity, and its mark is the last to move.
  const bool begins_empty = std::filesystem::exists(ready(data) / kJoinsOnly, error);
  for (const std::string part : {"raft", "store", "identity.json", kJoinsOnly}) {
    const bool is_new_there = !std::filesystem::exists(ready(data) / part, error);
    if (is_new_there && !(begins_empty && part == "identity.json")) continue;
    DK_TRY(relocate(data / part, backup / part));
    DK_TRY(relocate(backup / "raft" / "peers.json", backup / "peers.json.done"));
    DK_TRY(fsync_directory(backup));
    DK_TRY(relocate(ready(data) / part, data / part));
    DK_TRY(fsync_directory(data));
  }
  DK_TRY(discard(ready(data)));
  DK_TRY(fsync_directory(data));
  if (!std::filesystem::is_empty(backup, error)) return backup;
  std::filesystem::remove(backup, error);
  return Path();
}

namespace {

std::string find_newest_backup(const Path& data, const std::function<bool(const Path&)>& fits) {
  std::string newest;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(data, error)) {
    const std::string name = entry.path().filename().string();
    if (name.starts_with(kBackupPrefix) && fits(entry.path())) newest = std::max(newest, name);
  }
  return newest.empty() ? newest : (data / newest).string();
}

}  // namespace

std::string find_backup(const Path& data) {
  return find_newest_backup(data, [](const Path&) { return true; });
}

std::string find_backup(const Path& data, std::uint64_t recovery_epoch) {
  return find_newest_backup(data, [recovery_epoch](const Path& backup) {
    const auto stored = raft::read_identity(backup / "raft");
    return stored && *stored && (*stored)->identity.recovery_epoch == recovery_epoch;
  });
}

}  // namespace dkron::recover
