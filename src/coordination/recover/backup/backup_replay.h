// Brings a copy of a survivor's state up to date from the continuous backup.
//
// The backup has only committed entries. It is followed from the last entry that the survivor knows
// to be committed, because a later leader may have replaced the rest of the survivor's log. Blocks.
#pragma once

#include <string>
#include <vector>

#include "coordination/recover/backup/backup_report.h"
#include "coordination/recover/backup/backup_source.h"
#include "coordination/rpc/recovery_calls.h"
#include "core/state/machine.h"
#include "storage/raft/log/offline_log.h"

namespace dkron::recover {

struct SurvivorCopy {
  std::string node_name;
  archive::TimelineId timeline;
  const raft::LogContents& log;
  state::Machine& machine;    // Has applied no entry that may be uncommitted.
  const store::Reader& rows;  // Of that machine.
};

// Applies the committed part of the log, and then the backup if it is newer. With `end`, it stops
// there, and fails if it cannot get there. Without, an unreadable backup is only reported.
Result<BackupReport> replay_backup(BackupSource& source, const SurvivorCopy& survivor,
                                   const rpc::BackupEnd& end = {});
// The same with entries that continue the machine's state. It applies none if the log has them all.
Result<BackupReport> replay_backup_entries(const std::vector<archive::BackupEntry>& entries,
                                           const SurvivorCopy& survivor);

}  // namespace dkron::recover
