#include "agent/backup/drill_process.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "agent/launcher.h"
#include "core/archive/continuous/catalog.h"
#include "core/archive/drill_schedule.h"
#include "core/archive/s3_files.h"
#include "core/archive/snapshot_inventory.h"
#include "lib/base/log.h"
#include "lib/base/scratch.h"
#include "lib/base/try.h"
#include "lib/codec/json_fields.h"
#include "lib/process/capture.h"

namespace dkron::agent {
namespace {

constexpr Duration kDrillLagLimit = minutes(10);
constexpr std::size_t kDrillBaseMemoryMib = 1'024;
constexpr std::size_t kDrillJobsPerMib = 512;
constexpr std::uint64_t kDrillStateCopies = 3;
constexpr std::uint64_t kDrillSpareBytes = std::uint64_t{256} << 20U;

Result<DrillTarget> find_own_timeline(archive::Repository& repository,
                                      const archive::WriterId& writer, const Path& location) {
  DK_ASSIGN(const auto writers, archive::list_writers(repository));
  DK_ASSIGN(const auto folder, archive::list_folder(repository, writer.folder));
  using File = archive::BackupFile;
  if (!writers.contains(writer) ||
      !std::ranges::contains(folder.files, File::Kind::Base, &File::kind))
    return fail(ErrorCode::NotFound, location.string() + " has no backup of the current leader");
  return DrillTarget{"--timeline=" + writer.name(), "--", location.string()};
}

// A drill must never be the reason for a full disk.
Result<void> check_drill_space(const Path& data_directory) {
  std::uint64_t needed = kDrillSpareBytes;
  DK_ASSIGN(const auto files, archive::list_files(data_directory / "store" / "db"));
  for (const archive::SnapshotFile& file : files) needed += kDrillStateCopies * file.size_bytes;
  std::error_code error;
  if (std::filesystem::space(data_directory, error).available >= needed) return {};
  return fail(ErrorCode::Io,
              fmt::format("it needs {} MiB of free space in the data directory", needed >> 20U));
}

Result<Instant> read_drill_report(const process::Captured& child, std::size_t memory_mib) {
  boost::json::error_code error;
  const boost::json::value value = boost::json::parse(child.output, error);
  const boost::json::object* report = value.if_object();
  if (child.status.success()) return parse_rfc3339(codec::find_text(report, "state_time"));
  log::error("backup: Output of the failed drill", {{"output", child.output + child.errors}});
  if (const std::string_view failure = codec::find_text(report, "failure"); !failure.empty())
    return fail(ErrorCode::Corrupt, std::string(failure));
  return fail(ErrorCode::Internal, fmt::format("its process, which may use {} MiB, ended with {}",
                                               memory_mib, process::describe(child.status)));
}

}  // namespace

Result<DrillTarget> find_drill_target(const config::Config& config, const archive::TimelineId& id,
                                      const state::Lineage& lineage,
                                      const std::atomic<bool>& canceled) {
  const config::Snapshots& settings = config.snapshots;
  if (settings.is_continuous) {
    archive::Repository repository(settings.directory, config.data_dir / "snapshot-uploads",
                                   &canceled);
    return find_own_timeline(repository, {id, lineage.current().id()}, settings.directory);
  }
  DK_ASSIGN(auto snapshots,
            archive::SnapshotDestination(settings.directory, config.data_dir, &canceled).list());
  const auto newest = archive::SnapshotInventory(std::move(snapshots), id.cluster_id, lineage)
                          .newest_possibly_own();
  if (newest && (system_clock().wall() - newest->written_at - seconds(10)) / 2 <= settings.interval)
    return DrillTarget{"--", newest->path.string()};
  return fail(ErrorCode::NotFound,
              settings.directory.string() + " has no recent snapshot of this cluster");
}

Result<Instant> run_drill_process(const config::Config& config, const DrillTarget& target,
                                  std::size_t jobs, const std::atomic<bool>& canceled) {
  // Not in /tmp, which may be in memory.
  const Path directory = std::filesystem::absolute(config.data_dir / "drill");
  std::error_code ignored;
  std::filesystem::remove_all(directory, ignored);
  DK_TRY(check_drill_space(config.data_dir));
  DK_TRY(make_directories(directory));
  DK_ASSIGN(const auto scratch, Scratch::make(directory));
  const std::size_t memory_mib = kDrillBaseMemoryMib + jobs / kDrillJobsPerMib;
  std::vector<std::string> argv{find_launcher().value_or("/proc/self/exe").string(),
                                "drill",
                                "--format=json",
                                "--background",
                                fmt::format("--memory-limit-mib={}", memory_mib),
                                "--credentials-dir=" + config.credentials.directory.string(),
                                "--secrets-key-file=" + config.secrets_key_file.string()};
  argv.insert(argv.end(), target.begin(), target.end());
  const Instant began_at = system_clock().wall();
  DK_ASSIGN(const auto child,
            process::run_captured(
                argv, {.timeout = archive::DrillSchedule::kTimeLimit, .canceled = &canceled},
                {"TMPDIR=" + scratch->path().string()}));
  DK_ASSIGN(const Instant time, read_drill_report(child, memory_mib));
  if (!config.snapshots.is_continuous || began_at - time <= kDrillLagLimit) return time;
  return fail(ErrorCode::Unavailable, "the continuous backup restores, but only up to " +
                                          format_rfc3339(time.floor_seconds()));
}

}  // namespace dkron::agent
