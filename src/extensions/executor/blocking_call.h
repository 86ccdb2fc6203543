// SharedCall: the state of one run that the main loop shares with the run's thread.
//
// Either the thread completes the run or the loop abandons it, whichever is first. `report` is then
// called once, on either thread, and never while the output file is being written: the node may
// reuse that file as soon as it has the result.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "extensions/executor/blocking.h"
#include "extensions/executor/blocking_pool.h"
#include "lib/process/masker.h"

namespace dkron::executor {

class SharedCall final : public BlockingCall {
 public:
  SharedCall(std::string name, RunContext context, BlockingWork work,
             std::function<void(RunResult)> report);

  // On the run's thread.
  void run(ConnectionPool& pool);
  // These never block, and do nothing if the run has ended.
  void abandon(RunResult result);
  void time_out();

  const std::atomic<bool>& abandoned_flag() const override { return has_ended_; }
  milliseconds remaining() const override;
  void wait_for(milliseconds time) override;
  void set_stage(std::string_view stage) override;
  void watch_socket(int fd) override;
  void write(std::string_view output) override;

 private:
  Result<void> open_output();
  Result<void> connect_and_perform(ConnectionPool& pool,
                                   std::unique_ptr<BlockingConnection>* connection);
  void append(std::string_view bytes);
  Result<void> use_file(const std::function<Result<void>()>& action);
  bool claim_result();

  const std::string name_;
  const RunContext context_;
  const BlockingWork work_;
  const std::function<void(RunResult)> report_;
  const std::chrono::steady_clock::time_point deadline_;

  // Only for the run's thread.
  std::vector<std::string> mask_patterns_;
  std::optional<process::Masker> masker_;
  UniqueFd file_;
  std::string trailer_;

  std::mutex mutex_;  // Guards changes to what follows. It is never held during I/O.
  std::atomic<bool> has_ended_{false};
  std::condition_variable abandoned_;
  std::string stage_ = "waiting for earlier runs to the same server";
  bool is_using_file_ = false;
  std::optional<RunResult> postponed_;  // Of a run that was abandoned while it used the file.
  UniqueFd socket_;                     // A duplicate, so the library may close its own any time.
};

}  // namespace dkron::executor
