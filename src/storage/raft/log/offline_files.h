// libraft's files on a loop of their own, without a raft that runs; for offline_log.cpp.
//
// Blocks. Nothing else may use the directory.
#pragma once

#include <cstddef>

#include "lib/base/error.h"
#include "lib/base/file.h"
#include "storage/raft/libraft.h"

namespace dkron::raft {

class OfflineFiles {
 public:
  // What libraft has read, until it goes.
  struct Loaded {
    raft_term term = 0;
    raft_id voted_for = 0;
    struct raft_snapshot* snapshot = nullptr;
    raft_index start_index = 1;
    struct raft_entry* entries = nullptr;
    std::size_t count = 0;

    Loaded() = default;
    Loaded(const Loaded&) = delete;
    Loaded& operator=(const Loaded&) = delete;
    ~Loaded();
  };

  OfflineFiles();
  OfflineFiles(const OfflineFiles&) = delete;
  OfflineFiles& operator=(const OfflineFiles&) = delete;
  ~OfflineFiles();

  // `named`: which directory errors speak of, when `directory` is a copy.
  Result<void> open(const Path& directory, const Path& named);
  Result<void> load(Loaded* loaded);
  // An Error for a status of io().
  std::unexpected<Error> failed(int status);

  struct raft_io& io() { return io_; }
  void run_once() { uv_run(&loop_, UV_RUN_ONCE); }

 private:
  Path directory_;
  uv_loop_t loop_ = {};
  struct raft_uv_transport transport_ = {};  // libraft wants one, and never uses it here.
  struct raft_io io_ = {};
  bool is_open_ = false;
};

}  // namespace dkron::raft
