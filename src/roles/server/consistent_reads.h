// ConsistentReads: lets a read wait until this server holds everything that was acknowledged before
// the read was asked for (linearizable reads at any server).
//
// The leader's answer to read_index says how far that is. One question is under way at a time:
// those who come meanwhile share the next one. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "coordination/rpc/calls.h"
#include "roles/server/applied_log.h"

namespace dkron::server {

class ConsistentReads {
 public:
  static constexpr Duration kLimit = seconds(5);       // Until the log has come; then Timeout.
  static constexpr std::size_t kWaitingLimit = 4'096;  // Then Overloaded.
  // A leader refuses questions while it takes up its work, which it does again after a restore.
  static constexpr Duration kRetryPause = milliseconds(50);
  static constexpr int kRetries = 20;

  struct Services {
    TaskLoop& loop;
    AppliedLog& log;
    std::function<void(rpc::ServerService::OnIndex)> ask;  // The leader, or this server as such.
  };
  explicit ConsistentReads(Services services)
      : services_(std::move(services)), retry_timer_(services_.loop.make_timer()) {}

  // Ok: what is read from now on is consistent.
  void wait(std::function<void(Result<void>)> done);

 private:
  using Waiting = std::vector<std::function<void(Result<void>)>>;
  void ask();
  void send_question(int retries);
  void on_index(Result<std::uint64_t> index, int retries);
  void answer(const Result<void>& result);

  Services services_;
  std::unique_ptr<Timer> retry_timer_;
  Waiting next_;     // For the next question.
  Waiting current_;  // For the one under way.
};

}  // namespace dkron::server
