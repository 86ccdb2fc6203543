// Finds the timelines of a continuous backup in a listing of its files. All calls block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/archive/continuous/repository.h"
#include "core/archive/continuous/timeline.h"

namespace dkron::archive {

// Every announced writer, and the tenure 0 of every folder. One short listing.
Result<std::set<WriterId>> list_writers(Repository& repository);
Result<std::vector<TimelineId>> list_folders(Repository& repository);  // Sorted.

struct FolderListing {
  TimelineId id;
  std::vector<BackupFile> files{};     // Sorted. A readable `head` of format 1 counts as a mark.
  std::set<std::uint64_t> lineages{};  // The tenures whose lineage file is in the folder.
};
// Omits the files that start before `from_index`.
Result<FolderListing> list_folder(Repository& repository, const TimelineId& id,
                                  std::uint64_t from_index = 0);

// The files that belong to the lineage.
Timeline timeline_of(Repository& repository, const FolderListing& folder, state::Lineage lineage);
// One timeline for each writer that has files which no later writer continues.
Result<std::vector<Timeline>> timelines_in(Repository& repository, const FolderListing& folder);
Result<std::vector<Timeline>> read_timelines(Repository& repository,
                                             const std::vector<TimelineId>& folders);

// Reads the newest `limit` segments and those in `suspects`, and removes from the timeline any that
// is damaged or does not continue the one before it. Returns their errors by name.
using DamagedFiles = std::map<std::string, std::string>;
Result<DamagedFiles> check_links(Repository& repository, Timeline* timeline, std::size_t limit,
                                 const DamagedFiles& suspects = {});

}  // namespace dkron::archive
