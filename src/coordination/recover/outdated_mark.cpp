#include "coordination/recover/outdated_mark.h"

#include "lib/base/log.h"

namespace dkron::recover {
namespace {

constexpr std::size_t kReasonLimitBytes = 4096;

Path mark_of(const Path& data_directory) {
  return data_directory / "raft" / "outdated";
}

}  // namespace

void mark_outdated(const Path& data_directory, const std::string& reason) {
  auto written = write_file_durably(mark_of(data_directory), reason.substr(0, kReasonLimitBytes));
  if (!written)
    log::error(
        "recovery: Failed to mark the data directory as stale; a restart will not be blocked",
        {{"error", written.error()}});
}

bool is_marked_outdated(const Path& data_directory) {
  std::error_code ignored;
  return std::filesystem::exists(mark_of(data_directory), ignored);
}

Result<void> check_not_outdated(const Path& data_directory) {
  const Path mark = mark_of(data_directory);
  const auto reason = read_file(mark, kReasonLimitBytes);
  if (!reason && reason.error().code == ErrorCode::NotFound) return {};
  if (!reason) return fail(reason.error());
  return fail(ErrorCode::Conflict,
              *reason +
                  ". This was detected before the server last stopped. To use this data anyway, "
                  "permanently stop the other servers and delete " +
                  mark.string());
}

}  // namespace dkron::recover
