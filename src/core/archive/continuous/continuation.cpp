#include "core/archive/continuous/continuation.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/archive/continuous/catalog.h"
#include "core/archive/continuous/chain_files.h"
#include "lib/base/try.h"

namespace dkron::archive {
namespace {

// Listing a week of files can take a minute, so the search starts near the state.
Result<std::vector<Timeline>> find_later_timelines(Repository& repository, const TimelineId& id,
                                                   std::uint64_t index) {
  std::vector<Timeline> later;
  for (const std::uint64_t distance : {1U << 8U, 1U << 16U}) {
    DK_ASSIGN(const auto folder, list_folder(repository, id, index - std::min(index, distance)));
    DK_ASSIGN(later, timelines_in(repository, folder));
    std::erase_if(later, [index](const Timeline& one) { return one.end().index <= index; });
    const bool is_complete = std::ranges::all_of(later, [index](const Timeline& one) {
      return !one.segments.empty() && one.segments.front().first <= index + 1;
    });
    if (is_complete) break;
  }
  return later;
}

Result<Continuation> follow_timeline(Repository& repository, const Timeline& timeline,
                                     LogPosition at) {
  Continuation found;
  std::string obstacle = "the next changes are missing";
  // A rehearsal during the outage continues the survivor's state just as production would have.
  std::uint64_t copied_after = UINT64_MAX;
  for (const store::Tenure& tenure : timeline.lineage.tenures().list()) {
    if (tenure.is_copy() && tenure.first_index() > at.index)
      copied_after = std::min(copied_after, tenure.first_index() - 1);
  }
  std::size_t bytes = 0;
  for (const BackupFile& segment : timeline.segments) {
    if (segment.last <= at.index || segment.first > at.index + 1) continue;
    if (bytes > Continuation::kLimitBytes) {
      obstacle = "the changes exceed 256 MiB";
      break;
    }
    auto entries = read_segment(repository, timeline.id, segment);
    if (!entries && !is_damage(entries.error())) return fail(entries.error());
    if (!entries) {
      obstacle = entries.error().message;
      continue;
    }
    if (!fits_history(*entries, at)) {
      if (found.entries.empty()) return found;
      continue;
    }
    if (segment.last > copied_after) {
      obstacle = "a server with a copied data directory wrote the next changes";
      break;
    }
    for (BackupEntry& entry : *entries) {
      if (entry.previous != at.index) continue;
      at = entry.position;
      bytes += sizeof(entry) + entry.packed_commands.size();
      found.entries.push_back(std::move(entry));
    }
  }
  if (const LogPosition end = timeline.end(); end.index > at.index) {
    found.omitted =
        fmt::format("timeline {} reaches index {} at {}, but cannot be followed after index {}: {}",
                    timeline.name(), end.index, format_rfc3339(end.time), at.index, obstacle);
  }
  return found;
}

}  // namespace

Result<Continuation> read_continuation(Repository& repository, const TimelineId& id,
                                       const LogPosition& from) {
  DK_ASSIGN(const auto folders, list_folders(repository));
  if (!std::ranges::contains(folders, id))
    return fail(ErrorCode::NotFound, repository.path_of(id.name()) + " does not exist");
  DK_ASSIGN(const auto timelines, find_later_timelines(repository, id, from.index));
  Continuation chosen;
  const Timeline* source = nullptr;
  for (const Timeline& timeline : timelines) {
    DK_ASSIGN(auto found, follow_timeline(repository, timeline, from));
    if (found.entries.empty() && found.omitted.empty()) continue;
    if (source != nullptr) {
      return fail(ErrorCode::Conflict,
                  fmt::format("the timelines {} and {} may both continue this state, because a "
                              "copy of the cluster has written to the backup",
                              source->name(), timeline.name()));
    }
    source = &timeline;
    chosen = std::move(found);
  }
  return chosen;
}

}  // namespace dkron::archive
