// The descriptor of snapshot restores, tenures and drills.
#include <algorithm>

#include "core/state/backup/lineage.h"
#include "core/state/backup/records.h"
#include "core/state/backup/rules.h"
#include "core/state/subject_builder.h"
#include "storage/store/generations.h"

namespace dkron::state {
namespace {

Result<void> check_generations(InvariantCheck& check) {
  DK_ASSIGN(const auto restore,
            read_message<store::RestoreState>(check.reader, store::keys::kRestore));
  DK_ASSIGN(const std::uint32_t current, store::read_generation(check.reader));
  check.expect(!std::ranges::contains(restore.doomed(), current),
               "the current state is marked for deletion");
  check.expect(restore.id() == 0 || restore.generation() > current,
               "a restore is writing into the current state");
  return {};
}

}  // namespace

Subject backup_subject() {
  Subject subject;
  subject.commands = {
      command_row<apply_record_tenure>(
          Kind::RecordTenure, "RecordTenure", kBackupRecordsVersion, Origin::Cluster,
          [](auto&, auto& c) { return "leadership of " + c.tenure().node() + " recorded"; }),
      command_row<apply_record_drill, prepare_as_sent>(
          Kind::RecordDrill, "RecordDrill", kBackupRecordsVersion, Origin::Cluster,
          [](auto&, auto& c) { return "drill on " + c.drill().node() + " recorded"; }),
      command_row<apply_begin_restore>(Kind::BeginRestore, "BeginRestore", 1, Origin::Cluster,
                                       [](auto&, auto&) { return "snapshot restore started"; }),
      command_row<apply_restore_rows>(Kind::RestoreRows, "RestoreRows", 1, Origin::Cluster,
                                      [](auto&, auto&) { return "part of a snapshot loaded"; }),
      command_row<apply_settle_restore>(Kind::SettleRestore, "SettleRestore", 1, Origin::Cluster,
                                        [](auto&, auto&) { return "part of a snapshot loaded"; }),
      command_row<apply_finish_restore>(
          Kind::FinishRestore, "FinishRestore", 1, Origin::User,
          [](auto&, auto&) { return "state replaced by a snapshot"; }),
      command_row<apply_give_up_restore>(Kind::GiveUpRestore, "GiveUpRestore", 1, Origin::Cluster,
                                         [](auto&, auto&) { return "snapshot restore aborted"; }),
      command_row<apply_erase_rows>(
          Kind::EraseRows, "EraseRows", 1, Origin::Cluster,
          [](auto&, auto&) { return "part of the replaced state deleted"; }),
  };
  subject.rows = {
      {.prefix = kTenuresKey, .restore = Restore::NotArchived},
      {.prefix = kDrillsKey, .restore = Restore::NotArchived},
      {.prefix = store::keys::kRestore, .restore = Restore::NotArchived},
      {.prefix = kDeletedUntilKey, .restore = Restore::NotArchived},
  };
  subject.check = check_generations;
  return subject;
}

}  // namespace dkron::state
