#include "storage/raft/log/disk_watch.h"

#include <sys/statvfs.h>
#include <unistd.h>

#include "lib/base/log.h"

namespace dkron::raft {

std::optional<std::uint64_t> free_bytes_in(const Path& directory) {
  struct statvfs disk{};
  if (::statvfs(directory.c_str(), &disk) != 0 || disk.f_blocks == 0) return std::nullopt;
  if (disk.f_files != 0 && disk.f_ffree == 0) return 0;  // No file can be created.
  return std::uint64_t{::geteuid() == 0 ? disk.f_bfree : disk.f_bavail} * disk.f_frsize;
}

const std::string& DiskWatch::update(Duration now, std::uint64_t last_index,
                                     std::uint64_t stored_index) {
  if (now < next_check_) return problem_;
  next_check_ = now + kCheckInterval;
  const bool has_progressed = std::exchange(stored_index_, stored_index) != stored_index;
  if (stored_index >= last_index) {
    waiting_since_.reset();
  } else if (has_progressed || !waiting_since_) {
    waiting_since_ = now;
  }
  const std::optional<std::uint64_t> free_bytes = free_bytes_();
  is_low_ = free_bytes && *free_bytes < (is_low_ ? kRecoveredFreeBytes : kMinFreeBytes);

  std::string problem;
  if (is_low_) {
    problem = "the disk is nearly full; free at least " +
              std::to_string(kRecoveredFreeBytes >> 20U) + " MiB for the data directory";
  } else if (waiting_since_ && now - *waiting_since_ >= kStallLimit) {
    problem = "the Raft log is not being written; check the disk and its quota";
  }
  if (problem == problem_) return problem_;
  problem_ = std::move(problem);
  if (problem_.empty()) {
    log::info("raft: The disk can store the log again");
  } else {
    log::warning("raft: This server is not ready because of its disk",
                 {{"reason", problem_},
                  {"free_bytes", free_bytes ? std::to_string(*free_bytes) : "unknown"}});
  }
  return problem_;
}

}  // namespace dkron::raft
