// WriteGuard: ends the process, with the cause, when a write of the Raft log fails.
//
// libraft 0.22.1 cannot continue after such a failure. It retries a write with the wrong timer and
// crashes (uv_append.c), asserts that an append never fails (legacy.c), or drops the error and
// waits forever. It cannot be closed safely either, so the process exits at once with status 1.
// That is equivalent to a crash: nothing that was not stored has been acknowledged.
//
// Owned by Engine; Raft thread only.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/file.h"
#include "storage/raft/libraft.h"

namespace dkron::raft {

// Replaces the number in libraft's "write failed: -5" with the text of that errno.
std::string describe_write_failure(std::string_view detail);

class WriteGuard {
 public:
  explicit WriteGuard(Path directory);
  ~WriteGuard();
  WriteGuard(const WriteGuard&) = delete;
  WriteGuard& operator=(const WriteGuard&) = delete;

  // After raft_uv_init. It also becomes the tracer of `io`. A thread can have only one guard.
  void install(struct raft_io& io);
  // In each turn of the loop, for a failure that libraft reports only in raft_io::errmsg.
  void check() const;

 private:
  struct Append;

  int append(struct raft_io_append* request, const struct raft_entry* entries, unsigned n,
             raft_io_append_cb callback);
  void on_trace(int type, const void* info) const;
  // Returns only if `status` is 0.
  int require(int status) const;

  const Path directory_;
  struct raft_io* io_ = nullptr;
  struct raft_io original_ = {};  // Only its functions are used.
  struct raft_tracer tracer_ = {};
};

}  // namespace dkron::raft
