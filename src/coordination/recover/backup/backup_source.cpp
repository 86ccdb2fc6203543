#include "coordination/recover/backup/backup_source.h"

#include <atomic>
#include <future>
#include <memory>
#include <thread>

#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/log.h"

namespace dkron::recover {
namespace {

constexpr const char* kBackupLocationFile = "backup-location";

// A read from a lost network file system cannot be interrupted, so its thread is abandoned.
Result<archive::Continuation> read_backup_within(Duration timeout, const std::string& location,
                                                 const archive::TimelineId& id,
                                                 const archive::LogPosition& from) {
  const auto canceled = std::make_shared<std::atomic<bool>>(false);
  std::packaged_task<Result<archive::Continuation>()> task([location, id, from, canceled] {
    archive::Repository repository(location, {}, canceled.get());
    return archive::read_continuation(repository, id, from);
  });
  auto result = task.get_future();
  std::thread reader(std::move(task));
  *canceled = result.wait_for(timeout) != std::future_status::ready;
  result.wait_for(seconds(1)) == std::future_status::ready ? reader.join() : reader.detach();
  if (*canceled) return fail(ErrorCode::Timeout, "timed out after " + format_duration(timeout));
  return result.get();
}

}  // namespace

std::string absolute_location(const std::string& location) {
  if (location.empty() || config::is_s3_url(location)) return location;
  std::error_code error;
  return std::filesystem::absolute(location, error).string();
}

void note_backup_location(const Path& data_directory, const std::string& location) {
  const std::string absolute = absolute_location(location);
  if (absolute == find_backup_location(data_directory)) return;
  if (const auto noted = write_file_durably(data_directory / kBackupLocationFile, absolute); !noted)
    log::warning("recovery: Cannot record the backup's location", {{"error", noted.error()}});
}

std::string find_backup_location(const Path& data_directory) {
  constexpr std::size_t kLimitBytes = 8'192;
  return read_file(data_directory / kBackupLocationFile, kLimitBytes).value_or("");
}

Result<archive::Continuation> BackupSource::read(const archive::TimelineId& id,
                                                 const archive::LogPosition& from) {
  DK_ASSERT(!location_.empty());
  const Duration start = system_clock().steady();
  if (const std::scoped_lock lock(mutex_); failure_ && start < retry_at_) return fail(*failure_);
  auto found = read_backup_within(timeout_, location_, id, from);
  const Duration end = system_clock().steady();
  if (found || end - start < timeout_ / 10) return found;
  const std::scoped_lock lock(mutex_);
  retry_at_ = end + kBackoff;
  failure_ = found.error();
  failure_->message += " (not tried again until " +
                       format_rfc3339((system_clock().wall() + kBackoff).floor_seconds()) + ")";
  return found;
}

}  // namespace dkron::recover
