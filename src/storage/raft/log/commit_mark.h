// CommitMark: up to which entry a server knew its log to be committed, in a file beside the log.
//
// Raft keeps that in memory, and an entry tells it only of those before it. So without the mark the
// last change before an outage, which the cluster had confirmed, would count as uncertain on every
// survivor. Written by a thread of libuv's pool and never synced: a disk that is slow or full
// delays nothing, the mark outlives the process (SIGKILL), and behind a loss of power it may be
// older than the log. Older is harmless, and nothing that it names can become uncommitted. The log
// held all of it, so one that ends before the mark has lost entries.
//
// On the raft thread, whose loop it uses.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "lib/base/file.h"
#include "lib/base/task_loop.h"
#include "storage/raft/libraft.h"

namespace dkron::raft {

struct Committed {
  std::uint64_t index = 0;
  Instant at;  // When that was learned, to the second.
};
// Nothing when there is none that can be read.
Committed read_commit_mark(const Path& directory);

class CommitMark {
 public:
  // Behind a write the next one waits so long.
  static constexpr Duration kPause = milliseconds(10);

  explicit CommitMark(uv_loop_t& loop);
  CommitMark(const CommitMark&) = delete;
  CommitMark& operator=(const CommitMark&) = delete;

  void open(const Path& directory);
  // Soon on disk, unless a later one is.
  void set(std::uint64_t index);
  // A write under way ends by itself, and needs this object until the loop has ended.
  void close();

 private:
  void write();

  uv_loop_t& loop_;
  std::unique_ptr<Timer> pause_;
  UniqueFd file_;
  std::uint64_t index_ = 0;
  std::uint64_t written_ = 0;
  bool is_busy_ = false;  // Writes, or pauses.
  uv_fs_t request_ = {};
  std::string text_;  // Of the request.
};

}  // namespace dkron::raft
