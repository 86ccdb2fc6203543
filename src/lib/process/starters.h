// Starters: threads that start processes.
//
// A start may hang: in the working directory, the program or a database of users that a network
// does not answer for. It then holds up its own thread only, and neither other starts nor the news
// of ends, until it is aborted. At kThreadsLimit, or when the system gives no more threads, orders
// wait for one that comes free. Each order has one outcome. Owned by the reaper's main thread.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include "lib/process/launch.h"
#include "lib/process/output_copier.h"
#include "lib/process/values_file.h"

namespace dkron::process {

class Starters {
 public:
  static constexpr std::size_t kThreadsLimit = 1024;
  static constexpr std::size_t kIdleThreads = 16;  // Further ones end.

  struct Order {
    std::uint64_t connection = 0;
    std::uint64_t token = 0;
    Command command;
  };
  struct Outcome {
    std::uint64_t connection = 0;
    std::uint64_t token = 0;
    Path output_path;
    Result<Started> started;
    std::unique_ptr<ValuesFile> values{};
  };

  // `open_files`: see Launcher.
  Starters(OutputCopier& outputs, rlimit open_files);
  ~Starters();  // Only when all orders have their outcome; waits for threads that hang.
  Starters(const Starters&) = delete;
  Starters& operator=(const Starters&) = delete;

  void put(Order order);
  // Its outcome is an error at once, and what it has started is killed. No effect behind its
  // outcome.
  void abort(std::uint64_t token);
  // Readable when there are outcomes; take() gives them all, without waiting.
  int fd() const { return news_.get(); }
  std::vector<Outcome> take();

 private:
  struct Busy {
    std::uint64_t connection = 0;
    Launcher* launcher = nullptr;  // Of its thread.
  };

  // With the mutex held.
  void find_thread();
  bool is_needed() const;  // The thread that asks.
  void add_outcome(Outcome outcome);

  void run();
  void serve(std::unique_lock<std::mutex>& lock);
  void carry_out(Order order, Launcher& launcher);

  OutputCopier& outputs_;
  const rlimit open_files_;
  UniqueFd news_;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::deque<Order> orders_;
  std::vector<Outcome> outcomes_;
  std::map<std::uint64_t, Busy> busy_;  // By token.
  std::size_t threads_ = 0;
  std::size_t idle_ = 0;  // Threads that wait for an order.
  bool is_stopping_ = false;
};

}  // namespace dkron::process
