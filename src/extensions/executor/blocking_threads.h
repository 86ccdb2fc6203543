// BlockingThreads: threads for tasks that may never return, with one queue per destination.
//
// Unlike net::Lanes, it does not join its threads: they are created on demand, end when they are
// idle, and are left behind if they are stuck when the owner ends. Thread-safe.
#pragma once

#include <memory>
#include <string>

#include "extensions/executor/blocking.h"

namespace dkron::executor {

class BlockingThreads {
 public:
  static constexpr Duration kShutdownLimit = seconds(1);

  explicit BlockingThreads(const BlockingLimits& limits);
  // Waits up to kShutdownLimit for the remaining tasks.
  ~BlockingThreads();
  BlockingThreads(const BlockingThreads&) = delete;
  BlockingThreads& operator=(const BlockingThreads&) = delete;

  // Fails if the destination's queue is full, or if there is no thread and none can be created.
  Result<void> post(const std::string& destination, Task task);
  bool has_tasks() const;

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace dkron::executor
