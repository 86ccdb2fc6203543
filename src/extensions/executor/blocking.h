// The adapter that makes an Executor of a client library whose calls block.
//
// A planner turns each run into BlockingWork on the main loop, without I/O. The adapter does that
// work on a thread, with a connection that an earlier run left or a new one. It guarantees:
//
// 1. A destination that hangs occupies only its own share of the threads.
// 2. A timeout or cancellation ends the run at once. The thread is abandoned: nothing that it does
//    afterwards reaches the output file or the result, and its connection is not reused.
// 3. `perform` is called at most once per run, and not if the run has ended before.
// 4. Secrets are masked in the output and in the error.
//
// Threads may outlive the executor, so the functions in BlockingWork must own what they use.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "extensions/executor/executor.h"
#include "lib/base/task_loop.h"

namespace dkron::executor {

// Used by one run at a time. It is never destroyed on the main loop, so closing may block.
class BlockingConnection {
 public:
  virtual ~BlockingConnection() = default;
  // Called before each reuse: false if the peer is known to have closed the connection.
  virtual bool is_open() = 0;
  // Also called after the connection has been idle: whether a harmless request gets a response.
  virtual bool responds(milliseconds limit) = 0;
};

// The run, as its thread sees it.
class BlockingCall {
 public:
  virtual ~BlockingCall() = default;
  // True once the run has timed out or was canceled. The work should then return.
  bool is_abandoned() const { return abandoned_flag(); }
  // The same, for a library that polls a flag.
  virtual const std::atomic<bool>& abandoned_flag() const = 0;
  // A positive time limit for a library call, which ends shortly after the run's timeout.
  virtual milliseconds remaining() const = 0;
  // Waits for that time, or until the run is abandoned.
  virtual void wait_for(milliseconds time) = 0;
  // Completes "timed out while ...".
  virtual void set_stage(std::string_view stage) = 0;
  // Shuts the socket down when the run is abandoned, which wakes a call that has no time limit.
  virtual void watch_socket(int fd) = 0;
  // Appends to the run's output.
  virtual void write(std::string_view output) = 0;
};

using ConnectResult = Result<std::unique_ptr<BlockingConnection>>;

struct BlockingWork {
  // Runs with equal text share threads and connections, so it must cover every setting that
  // `connect` uses. It is never shown.
  std::string destination{};
  Duration timeout{};
  std::string preamble{};             // The beginning of the output.
  std::vector<std::string> hidden{};  // Masked in addition to the run's secrets.
  bool keeps_connection = true;       // After a success. A failure always closes it.
  std::function<ConnectResult(BlockingCall&)> connect{};
  std::function<Result<void>(BlockingCall&, BlockingConnection&)> perform{};
};

// Per executor.
struct BlockingLimits {
  std::size_t threads = 256;
  std::size_t threads_per_destination = 16;    // Further runs wait, and their timeout counts.
  std::size_t waiting_per_destination = 8192;  // Further runs fail.
  std::size_t idle_connections = 64;           // The oldest is closed.
  Duration idle_time = seconds(90);            // Then a connection is closed, and a thread ends.
  Duration probe_after = seconds(1);           // See BlockingConnection::responds().
};

using Planner = std::function<Result<BlockingWork>(const RunContext&)>;

// `name` begins the adapter's own errors. Destroying the executor takes at most a second.
std::unique_ptr<Executor> make_blocking_executor(TaskLoop& loop, std::string name, Planner planner,
                                                 const BlockingLimits& limits = {});

}  // namespace dkron::executor
