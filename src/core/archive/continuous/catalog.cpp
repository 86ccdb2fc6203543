#include "core/archive/continuous/catalog.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <tuple>

#include "core/archive/continuous/chain_files.h"
#include "lib/base/assert.h"
#include "lib/base/try.h"

namespace dkron::archive {
namespace {

using FileKind = BackupFile::Kind;

Result<FolderListing> list_folder_once(Repository& repository, const TimelineId& id,
                                       std::uint64_t from_index) {
  FolderListing folder{id};
  const std::string from = from_index == 0 ? "" : fmt::format("{:012}", from_index);
  DK_ASSIGN(const auto names, repository.list(id.name(), from));
  for (const std::string& name : names) {
    if (const auto file = BackupFile::parse(name)) {
      folder.files.push_back(*file);
    } else if (const auto writer = WriterId::parse(name)) {
      folder.lineages.insert(writer->tenure);
    } else if (name == "head") {
      const auto head = read_mark(repository, id, {FileKind::Mark});
      if (!head && !is_damage(head.error())) return fail(head.error());
      if (head) folder.files.push_back(BackupFile::at(FileKind::Mark, 0, *head));
    }
  }
  std::ranges::sort(folder.files, {}, [](const BackupFile& file) {
    return std::tie(file.first, file.time, file.kind, file.tenure);
  });
  return folder;
}

bool ends_with_lone_mark(const std::vector<BackupFile>& files) {
  return !files.empty() && std::ranges::none_of(files, [&files](const BackupFile& file) {
    return file.kind != FileKind::Mark && file.last >= files.back().last;
  });
}

// Without its lineage, a writer's own files can still be restored.
Result<Timeline> timeline_of_writer(Repository& repository, const FolderListing& folder,
                                    std::uint64_t tenure) {
  auto lineage = read_lineage(repository, {folder.id, tenure});
  if (lineage) return timeline_of(repository, folder, std::move(*lineage));
  if (!is_damage(lineage.error())) return fail(lineage.error());
  store::Tenures alone;
  alone.add_list()->set_id(tenure);
  Timeline timeline = timeline_of(repository, folder, state::Lineage(alone));
  timeline.head = fail(lineage.error());
  return timeline;
}

}  // namespace

Result<std::set<WriterId>> list_writers(Repository& repository) {
  DK_ASSIGN(const auto names, repository.list("", ""));
  std::set<WriterId> writers;
  for (const std::string& name : names) {
    if (const auto writer = WriterId::parse(name)) writers.insert(*writer);
  }
  return writers;
}

Result<std::vector<TimelineId>> list_folders(Repository& repository) {
  DK_ASSIGN(const auto writers, list_writers(repository));
  std::vector<TimelineId> ids;
  for (const WriterId& writer : writers) {
    if (writer.tenure == 0) ids.push_back(writer.folder);
  }
  return ids;
}

// A listing during an upload can have a mark without the segment that was written before it.
Result<FolderListing> list_folder(Repository& repository, const TimelineId& id,
                                  std::uint64_t from_index) {
  DK_ASSIGN(auto folder, list_folder_once(repository, id, from_index));
  if (!ends_with_lone_mark(folder.files)) return folder;
  const std::uint64_t end = folder.files.back().last;
  DK_ASSIGN(folder, list_folder_once(repository, id, from_index));
  std::erase_if(folder.files, [end](const BackupFile& file) {
    return file.kind == FileKind::Mark && file.tenure != 0 && file.last > end;
  });
  return folder;
}

Timeline timeline_of(Repository& repository, const FolderListing& folder, state::Lineage lineage) {
  Timeline timeline{folder.id, std::move(lineage)};
  const std::array lists{&timeline.bases, &timeline.segments, &timeline.gaps, &timeline.marks};
  for (const BackupFile& file : folder.files) {
    if (!timeline.has(file)) {
      timeline.shares_folder = true;
      continue;
    }
    lists.at(static_cast<std::size_t>(file.kind))->push_back(file);
    if (file.kind == FileKind::Segment && file.tenure == 0) timeline.unchecked_until = file.last;
  }
  if (timeline.marks.empty() && timeline.writer().tenure != 0) {
    timeline.head =
        fail(ErrorCode::NotFound, repository.path_of(folder.id.name()) + "/*.mark is missing");
    return timeline;
  }
  const BackupFile last =
      timeline.marks.empty() ? BackupFile{FileKind::Mark} : timeline.marks.back();
  timeline.head = read_mark(repository, folder.id, last);
  // The head of format 1 may have been replaced since the listing.
  if (timeline.head && timeline.head->index != last.last)
    timeline.head = LogPosition{last.last, last.after, last.time};
  return timeline;
}

// From the end, so that the first lineage usually covers all files.
Result<std::vector<Timeline>> timelines_in(Repository& repository, const FolderListing& folder) {
  std::vector<Timeline> found;
  for (auto file = folder.files.rbegin(); file != folder.files.rend(); ++file) {
    if (std::ranges::any_of(found, [&file](const Timeline& known) { return known.has(*file); }))
      continue;
    DK_ASSIGN(auto timeline, timeline_of_writer(repository, folder, file->tenure));
    DK_ASSERT(timeline.has(*file));
    std::erase_if(found, [&timeline](const Timeline& known) { return timeline.includes(known); });
    found.push_back(std::move(timeline));
  }
  std::ranges::stable_sort(found, {}, [](const Timeline& one) { return one.end().time; });
  return found;
}

Result<std::vector<Timeline>> read_timelines(Repository& repository,
                                             const std::vector<TimelineId>& folders) {
  std::vector<Timeline> all;
  for (const TimelineId& id : folders) {
    DK_ASSIGN(const auto folder, list_folder(repository, id));
    DK_ASSIGN(auto timelines, timelines_in(repository, folder));
    std::ranges::move(timelines, std::back_inserter(all));
  }
  return all;
}

Result<DamagedFiles> check_links(Repository& repository, Timeline* timeline, std::size_t limit,
                                 const DamagedFiles& suspects) {
  DamagedFiles damaged;
  std::vector<BackupFile> kept;
  LogPosition reached;
  std::size_t left = timeline->segments.size();
  timeline->unchecked_until = 0;
  for (const BackupFile& segment : timeline->segments) {
    const std::string name = timeline->id.name_of(segment);
    if (left-- > limit && !suspects.contains(name)) {
      if (segment.tenure == 0) timeline->unchecked_until = segment.last;
      kept.push_back(segment);
      continue;
    }
    const auto entries = read_segment(repository, timeline->id, segment);
    if (!entries && !is_damage(entries.error())) return fail(entries.error());
    if (!entries) {
      damaged[name] = entries.error().message;
    } else if (!fits_history(*entries, reached)) {
      damaged[name] = repository.path_of(name) + ": it belongs to another history";
    } else if (segment.last > reached.index) {
      reached = entries->back().position;
    }
    (damaged.contains(name) ? timeline->damaged : kept).push_back(segment);
  }
  timeline->segments = std::move(kept);
  return damaged;
}

}  // namespace dkron::archive
