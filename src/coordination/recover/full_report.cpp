#include "coordination/recover/full_report.h"

#include <memory>
#include <string>

#include "coordination/recover/backup/backup_replay.h"
#include "coordination/recover/committed_state.h"
#include "coordination/recover/recovery.h"
#include "coordination/recover/state_source.h"
#include "lib/base/try.h"

namespace dkron::recover {
namespace {

void add_outlook(const Result<std::unique_ptr<store::Reader>>& state, Instant now,
                 Inspection* found) {
  if (!state) return;
  auto outlook = read_outlook(**state, found->configuration, now);
  if (!outlook || !read_takeover(**state, found->node_name, &*outlook, found->fenced_by != 0))
    return;
  // A standby that was catching up received its last change long after it was made.
  if (outlook->takeover) found->news_at = outlook->takeover->synced_at;
  found->outlook = std::move(*outlook);
}

Result<void> try_backup(BackupSource& source, const Path& data, const Path& scratch_parent,
                        Instant now, Inspection* found) {
  DK_ASSIGN(const auto scratch, Scratch::make(scratch_parent));
  DK_ASSIGN(const auto log, raft::read_log_despite_damage(data / "raft", scratch->path() / "raft"));
  DK_ASSIGN(const auto store, open_copy(data, log, scratch->path()));
  DK_ASSIGN(const auto machine, state::Machine::open(*store, [](const auto&, std::uint64_t) {}));
  const SurvivorCopy survivor{
      found->node_name, {found->cluster_id, found->recovery_epoch}, log, *machine, store->reader()};
  DK_ASSIGN(found->continuous_backup, replay_backup(source, survivor));
  if (!found->continuous_backup.is_newer()) return {};
  DK_ASSIGN(found->backup_outlook, read_outlook(survivor.rows, found->configuration, now));
  return read_takeover(survivor.rows, found->node_name, &found->backup_outlook,
                       found->fenced_by != 0);
}

void add_backup(BackupSource* given, const Path& data, const Path& scratch_parent, Instant now,
                Inspection* found) {
  BackupSource noted(find_backup_location(data));
  BackupSource& source = given != nullptr ? *given : noted;
  if (source.location().empty()) return;
  if (const auto tried = try_backup(source, data, scratch_parent, now, found); !tried)
    found->continuous_backup = {source.location(), tried.error().message};
}

}  // namespace

Result<Inspection> report_on_directory(const Path& data_directory, Instant now,
                                       BackupSource* backup) {
  auto found = inspect(data_directory);
  if (!found || !is_usable(*found)) return found;
  std::string ignored;
  add_outlook(read_stopped_state(data_directory, LogExtent::Whole, &ignored), now, &*found);
  add_backup(backup, data_directory, {}, now, &*found);
  return found;
}

Result<Inspection> report_on_server(const store::Store& live, const Path& data_directory,
                                    Instant now, BackupSource* backup) {
  const auto applied = read_applied_index(live.reader());
  if (!applied) return fail(applied.error());
  auto found = inspect(data_directory);
  if (!found || !is_usable(*found)) return found;
  // The store of a fenced server is a copy that also has the uncertain entries.
  if (found->fenced_by == 0) take_applied(*applied, &*found);
  add_outlook(read_committed_state(live, data_directory, LogExtent::Whole), now, &*found);
  add_backup(backup, data_directory, preparation(data_directory), now, &*found);
  return found;
}

}  // namespace dkron::recover
