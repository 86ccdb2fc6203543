#include "tools/cli/backup/backup_state.h"

#include <fmt/format.h>

#include <utility>

#include "core/archive/continuous/catalog.h"
#include "core/archive/continuous/timeline_choice.h"
#include "core/archive/snapshot_destination.h"
#include "lib/base/text/saved_text.h"
#include "lib/base/try.h"
#include "tools/cli/backup/snapshot_continuous.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

// A snapshot that is newer by this much shows that the continuous backup has stopped.
constexpr Duration kStoppedBackupAge = minutes(1);

bool is_in_past_of(const archive::Meta& later, const archive::Meta& earlier) {
  if (earlier.cluster_id != later.cluster_id) return false;
  if (earlier.tenure == later.tenure) return true;
  const auto& known = later.earlier_tenures;
  const auto tenure = known.find(earlier.tenure);
  if (tenure != known.end()) return earlier.index <= tenure->second;
  return known.size() == archive::Meta::kEarlierTenuresLimit;
}

Result<void> check_single_history(const std::vector<archive::StoredSnapshot>& snapshots) {
  const archive::StoredSnapshot& newest = snapshots.back();
  for (auto other = snapshots.rbegin(); newest.meta && other != snapshots.rend(); ++other) {
    if (!other->meta || is_in_past_of(*newest.meta, *other->meta) ||
        is_in_past_of(*other->meta, *newest.meta))
      continue;
    return invalid(
        fmt::format("the snapshots are from different clusters, or from a cluster and its "
                    "copy. Name one of the files:\n  {}  {}\n  {}  {}",
                    other->file.path.string(), other->meta->written_by, newest.file.path.string(),
                    newest.meta->written_by));
  }
  return {};
}

// The leader may delete an automatic snapshot at any time, so a local one is copied too.
Result<BackupState> fetch_snapshot(const std::string& name, BackupState state) {
  DK_ASSIGN(state.fetched, SnapshotLocation::fetch(name));
  state.file = state.fetched.file();
  state.source = name;
  if (config::is_s3_url(name)) return state;
  DK_TRY(archive::Reader::open(state.file));
  state.file = state.scratch->path() / state.file.filename();
  std::error_code error;
  if (!std::filesystem::copy_file(name, state.file, error)) return fail_errno(name, error.value());
  return state;
}

}  // namespace

Result<BackupState> fetch_backup_state(archive::Repository& repository, const std::string& location,
                                       const std::string& timeline, const archive::Moment& until) {
  if (config::is_s3_url(location)) DK_TRY(config::parse_s3_url(location));
  BackupState state;
  DK_ASSIGN(state.scratch, Scratch::make());
  auto snapshots = archive::SnapshotDestination(location, {}, nullptr)
                       .list()
                       .value_or(std::vector<archive::StoredSnapshot>());
  const bool has_snapshots = !snapshots.empty();
  std::erase_if(snapshots, [&until](const archive::StoredSnapshot& one) {
    return !until.is_latest() && (!one.meta || until.is_before(one.meta->index, one.meta->time));
  });
  const auto folders = archive::list_folders(repository);
  if (!timeline.empty() || (folders && !folders->empty())) {
    DK_ASSIGN(state.timelines, select_settled_timelines(repository, timeline));
    DK_ASSIGN(state.chosen, archive::choose_timeline(state.timelines, until));
    if (!timeline.empty() || snapshots.empty() || !snapshots.back().meta ||
        snapshots.back().meta->time < state.chosen.end().time + kStoppedBackupAge) {
      state.file = state.scratch->path() / "snapshot";
      DK_TRY(save_backup_moment(repository, state.chosen, until, state.file));
      if (!snapshots.empty()) state.spare_snapshot = snapshots.back().file.path;
      state.source = "timeline " + state.chosen.name();
      return state;
    }
  }
  if (!snapshots.empty()) {
    DK_TRY(folders);
    DK_TRY(check_single_history(snapshots));
    return fetch_snapshot(snapshots.back().file.path, std::move(state));
  }
  if (has_snapshots || is_backup_location(location)) {
    DK_TRY(folders);
    return fail(ErrorCode::NotFound, location +
                                         " has no continuous backup and no automatic snapshot" +
                                         (has_snapshots ? " from before --until" : ""));
  }
  if (!until.is_latest())
    return usage_error("--until requires the directory or S3 prefix of a backup, not a snapshot");
  return fetch_snapshot(location, std::move(state));
}

Result<BackupState> fetch_restored_state(const std::string& location, const Flags& flags) {
  DK_ASSIGN(const auto until, read_backup_moment(flags, "until"));
  const std::string timeline = flags.has("timeline") ? flags.get("timeline", {}) : "";
  std::error_code ignored;
  // Whoever names a snapshot may have no right to list its bucket.
  if (until.is_latest() && timeline.empty() && !std::filesystem::is_directory(location, ignored)) {
    if (auto snapshot = SnapshotLocation::fetch(location))
      return BackupState{.file = snapshot->file(), .source = location, .fetched = *snapshot};
  }
  archive::Repository repository(location);
  DK_ASSIGN(auto state, fetch_backup_state(repository, location, timeline, until));
  DK_ASSIGN(const auto reader, archive::Reader::open(state.file));
  print_line(escape_control_characters(fmt::format("Using {}, as of index {} at {}", state.source,
                                                   reader->meta().index,
                                                   exact_time(reader->meta().time))));
  return state;
}

bool starts_paused(const Flags& flags) {
  return !flags.has("paused") || flags.is_on("paused");
}

void report_restrictions(const archive::Meta& meta) {
  if (meta.restrictions.empty()) return;
  print_line("when the snapshot was taken, " + escape_control_characters(meta.restrictions) +
             ". Set again what you still need before you resume the new cluster");
}

}  // namespace dkron::cli
