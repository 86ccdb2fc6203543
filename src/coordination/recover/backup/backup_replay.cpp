#include "coordination/recover/backup/backup_replay.h"

#include <algorithm>

#include "coordination/recover/replay.h"
#include "core/state/cluster/regions.h"
#include "core/state/command_teller.h"
#include "core/state/commands.h"
#include "storage/raft/log/entry.h"

namespace dkron::recover {
namespace {

bool is_same_entry(const raft::LoggedEntry& logged, const archive::BackupEntry& entry) {
  const auto commands = raft::decode_entry(logged.bytes);
  return commands && logged.index == entry.position.index &&
         std::ranges::equal(*commands, entry.commands(), [](const auto& a, const auto& b) {
           return a.kind == b.kind && a.request_id == b.request_id && a.payload == b.payload;
         });
}

BackupReport compare_with_log(const std::vector<archive::BackupEntry>& entries,
                              const SurvivorCopy& survivor) {
  std::vector<const raft::LoggedEntry*> own;
  for (const raft::LoggedEntry& entry : survivor.log.entries) {
    if (entry.index > survivor.machine.applied_index() &&
        entry.kind == raft::LoggedEntry::Kind::Commands)
      own.push_back(&entry);
  }
  std::size_t same = 0;
  while (same < std::min(own.size(), entries.size()) && is_same_entry(*own[same], entries[same]))
    ++same;
  if (same == entries.size()) return {};
  const std::uint64_t first = entries[same].position.index;
  const archive::LogPosition& last = entries.back().position;
  return {.entries = entries.size() - same,
          .first_index = same < own.size() ? std::min(first, own[same]->index) : first,
          .last_index = last.index,
          .history = last.history,
          .until = last.time,
          .replaced_entries = own.size() - same};
}

void list_user_changes(const std::vector<raft::CommandView>& commands, const store::Reader& rows,
                       BackupReport* report) {
  state::CommandTeller teller(&rows, state::CommandTeller::State::Before);
  for (const raft::CommandView& command : commands) {
    if (state::CommandTeller::is_by_people(command) &&
        ++report->changes_total <= BackupReport::kChangesLimit)
      report->changes.push_back(teller.tell(command));
  }
}

// The lost leader may have removed the survivor for being unreachable. Without its region, the
// recovery would not count as a takeover, and could repeat scheduled times.
Result<void> keep_survivor_listed(const store::Regions& before, const SurvivorCopy& survivor) {
  DK_ASSIGN(const auto after, state::read_regions(survivor.rows));
  const store::Regions::Server& listed = state::listed_server(before, survivor.node_name);
  if (listed.name() == state::listed_server(after, survivor.node_name).name() ||
      listed.name().empty())
    return {};
  store::UpdateRegionsCommand update;
  *update.mutable_now() = after.updated_at();
  *update.mutable_servers() = after.servers();
  *update.add_servers() = listed;
  update.set_leader_region(after.active());
  const raft::Command command = state::make_command(state::Kind::UpdateRegions, update);
  const raft::CommandView view{command.kind, command.version, 0, command.payload};
  DK_TRY(survivor.machine.apply(survivor.machine.applied_index() + 1, {&view, 1}));
  return {};
}

}  // namespace

Result<BackupReport> replay_backup(BackupSource& source, const SurvivorCopy& survivor,
                                   const rpc::BackupEnd& end) {
  state::Machine& machine = survivor.machine;
  DK_TRY(replay(machine, survivor.log, survivor.log.certain_index));
  auto found = source.read(survivor.timeline, {machine.applied_index(), machine.history()});
  if (!found)
    found = archive::Continuation{.omitted = "it could not be read: " + found.error().message};
  if (end.index != 0)
    std::erase_if(found->entries,
                  [&end](const auto& one) { return one.position.index > end.index; });
  DK_ASSIGN(BackupReport report, replay_backup_entries(found->entries, survivor));
  report.location = source.location();
  report.problem = found->omitted;
  if (end.index == 0 || (report.last_index == end.index && report.history == end.history))
    return report;
  return fail(ErrorCode::Unavailable,
              "the backup in " + report.location + " no longer provides the planned changes" +
                  (report.problem.empty() ? "" : ": " + report.problem) +
                  ". Try again, or make a new plan, if necessary with --ignore-backup");
}

Result<BackupReport> replay_backup_entries(const std::vector<archive::BackupEntry>& entries,
                                           const SurvivorCopy& survivor) {
  BackupReport report = compare_with_log(entries, survivor);
  if (!report.is_newer()) return report;
  DK_ASSIGN(const auto regions, state::read_regions(survivor.rows));
  for (const archive::BackupEntry& entry : entries) {
    const std::uint64_t index = entry.position.index;
    const std::vector<raft::CommandView> commands = entry.commands();
    if (index >= report.first_index) list_user_changes(commands, survivor.rows, &report);
    const bool is_later = index > survivor.machine.applied_index();
    if (is_later) DK_TRY(survivor.machine.apply(index, commands));
    survivor.machine.publish();
    if (!is_later || survivor.machine.history() != entry.position.history) {
      return fail(ErrorCode::Corrupt, "entry " + std::to_string(index) +
                                          " of the backup does not continue this server's data");
    }
  }
  DK_TRY(keep_survivor_listed(regions, survivor));
  return report;
}

}  // namespace dkron::recover
