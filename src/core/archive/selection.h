// Selection: the part of a snapshot that `snapshot restore --only` or `--deleted` brings back.
//
// All calls block. Memory grows with the number of objects, but not with their history.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "core/archive/archive.h"

namespace dkron::archive {

struct Selection {
  // One store::RestoreObjectsCommand.
  struct Step {
    std::vector<std::string> jobs{};
    std::string object{};
    bool replaces = false;
  };
  std::vector<Step> steps;                // Nothing depends on a later one.
  std::set<std::string> keys;             // Of the objects.
  std::set<std::uint64_t> uids;           // Of the jobs, in the snapshot.
  std::set<std::uint64_t> root_uids;      // Of the jobs that their executions refer to.
  std::set<std::string> missing_secrets;  // That the jobs use, and the cluster will not have.
  std::set<std::string> ephemeral_jobs;   // That may have deleted themselves after a success.
};

// `current` is a snapshot of the cluster. A name is that of a job, or KIND/NAME. Without names, it
// selects all that the cluster lacks. Jobs bring the calendars, pools and destinations that the
// cluster lacks.
Result<Selection> select_objects(const Path& snapshot, const Path& current,
                                 const std::vector<std::string>& names);

// Writes an archive with only the rows that the steps need. It is not a complete state.
Result<void> write_selection(const Path& snapshot, const Selection& selection, const Path& target);

}  // namespace dkron::archive
