// DataWatch: notices that the data directory was removed, replaced or unmounted.
//
// Writes to open files still succeed after that, so nothing else would fail in time. A thread of
// its own looks up a few paths that a running node never removes. Main loop's thread.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "lib/base/file.h"
#include "lib/base/task_loop.h"

namespace dkron::agent {

class DataWatch {
 public:
  static constexpr std::chrono::milliseconds kInterval{250};

  // Relative to the data directory. It is watched from the moment at which it is first seen.
  struct Entry {
    std::string name;
    bool may_be_replaced = false;  // The node renames another file over it.
    std::string successor{};       // While this path exists, the entry may be missing.
  };

  // `on_loss` is called at most once.
  using OnLoss = std::function<void(const std::string& cause)>;
  DataWatch(TaskLoop& loop, const Path& data_directory, OnLoss on_loss);

  void add(const std::vector<Entry>& entries);
  // Without waiting for the next interval. Can block.
  void check_now();

 private:
  struct Watched {
    Entry entry;
    bool was_seen = false;
    UniqueFd original{};  // Keeps its inode number from being reused.
  };
  std::optional<std::string> find_loss();  // Any thread. A loss is permanent.
  std::optional<std::string> check(Watched& watched) const;
  void report_once(const std::string& cause);

  const Path directory_;
  const std::shared_ptr<OnLoss> on_loss_;  // Holds null after the call.
  std::mutex mutex_;
  std::vector<Watched> watched_;
  std::optional<std::string> loss_;
  std::jthread thread_;
};

}  // namespace dkron::agent
