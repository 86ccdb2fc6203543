// The adapter that makes an Executor of work that runs outside this process and outlives it, such
// as a container.
//
// A planner turns each run into RemoteWork on the main loop, without I/O. The adapter drives that
// work on a thread of its own. It guarantees:
//
// 1. The work is launched at most once. After a restart, the node only reattaches to it.
// 2. A timeout or cancellation stops the work. If that cannot be confirmed in time, or the service
//    stays unreachable, the run is lost: it is never reported as finished while it may be running.
// 3. The work is removed only after the node has recorded the result.
// 4. When the node shuts down, the work is left running.
// 5. Work that was stopped from outside has failed, whatever its exit code.
//
// Threads may outlive the executor, so RemoteWork must own what it uses.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "extensions/executor/config_text.h"
#include "extensions/executor/executor.h"
#include "lib/base/task_loop.h"
#include "lib/cloud/throttling.h"
#include "lib/process/output_file.h"

namespace dkron::executor {

inline constexpr Duration kThrottlingLimit = hours(1);

// The run, as its thread sees it.
class RemoteCall {
 public:
  virtual ~RemoteCall() = default;
  // True while the current method of RemoteWork should return early. For FetchOptions::canceled.
  virtual const std::atomic<bool>& interrupted() const = 0;
  // Returns false, at once, if it is interrupted.
  virtual bool pause(Duration time) = 0;
  // Pauses before a request that was throttled with this error is repeated. Returns false if it is
  // interrupted, or if no timeout applies and the waits would exceed kThrottlingLimit.
  virtual bool wait_out(cloud::Backoff& backoff, const Error& error) = 0;

  // The output is written from its beginning, so after a restart it replaces the earlier copy.
  // `secrets` are masked in it.
  virtual void begin_output(const std::vector<std::string>& secrets) = 0;
  virtual void write(std::string_view output) = 0;
  // In addition to write(), if the service tells the streams apart. The caller masks `output`.
  virtual void write_stream(process::StreamKind stream, std::string_view output) = 0;
  virtual void end_output() = 0;  // All of it has been written.
  // Sets the line that follows the output.
  virtual void warn(std::string_view text) = 0;
};

struct RemoteExit {
  std::optional<std::int32_t> code{};  // Not set if the program never ran.
  std::string reason{};                // What the service says about a failure.
  std::optional<Instant> at{};
  bool was_stopped = false;  // By RemoteWork::stop(), possibly before a restart.
  // No exit code makes it a success: it was stopped from outside, or another part of it failed.
  bool has_failed = false;
  bool is_lost = false;  // It ran, but how it ended is unknown.
};

class RemoteWork {
 public:
  virtual ~RemoteWork() = default;
  // Returns the token of the run's Handle. If it is unknown whether the work has started, this
  // succeeds, and follow() finds out.
  virtual Result<std::string> launch(RemoteCall& call) = 0;
  // Copies output and waits. It is called until it returns the exit. NotFound means that the work
  // no longer exists; other errors are retried, and RateLimited is waited out.
  virtual Result<std::optional<RemoteExit>> follow(RemoteCall& call) = 0;
  // Does nothing if the work has ended. Errors are treated as those of follow().
  virtual Result<void> stop(RemoteCall& call) = 0;
  // Removes whatever launch() may have created, even if it is running. Errors are retried, except
  // for Forbidden.
  virtual Result<void> clean_up(RemoteCall& call) = 0;
};

struct RemoteRules {
  Duration timeout{0};     // From the start of the run; 0 means none.
  Duration stop_limit{0};  // From a timeout or cancellation until the run is lost.
  CodeSet success_codes{};
};

struct RemotePlan {
  std::unique_ptr<RemoteWork> work;
  RemoteRules rules;
};

struct RemoteKind {
  std::string name;  // Begins the errors.
  std::string noun;  // Such as "container".
  // `adopted` is null for a new run. Otherwise the context has only the result of `config_to_keep`.
  std::function<Result<RemotePlan>(const RunContext&, const Handle* adopted)> plan;
  std::function<Config(const Config&)> config_to_keep;
  std::size_t run_limit = 2048;  // Further runs fail.
  // After failing for this long, following ends with a lost run, and removal with a warning.
  Duration retry_limit = seconds(300);
};

std::unique_ptr<Executor> make_remote_executor(TaskLoop& loop, RemoteKind kind);

}  // namespace dkron::executor
