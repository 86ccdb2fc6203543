// Executor: how one kind of job does its work on this node.
//
// An Executor lives on the main loop's thread and never blocks it. start() begins one run and
// returns a handle; the handle's owner keeps it until `finished` was called. Output goes to the
// run's spool file, so that it survives this process. The executor creates that file right before
// the work begins and not earlier, since after a crash a missing file says that nothing was done;
// everybody else only appends. An executor with Capabilities::returns_output is exempt: the journal
// records its start, and holds a short output.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "domain/model/execution.h"
#include "lib/base/error.h"
#include "lib/base/file.h"
#include "lib/base/time.h"
#include "lib/process/process.h"

namespace dkron::executor {

// The last bytes of a run's output are kept (spec executors 0).
inline constexpr std::size_t kOutputLimitBytes = 256'000;
// The longest RunResult::output.
inline constexpr std::size_t kReturnedOutputLimitBytes = 4096;

using Config = std::map<std::string, std::string>;

// The values of a run's secrets. An executor must keep them out of its output file, and the node
// masks them in a RunResult.
struct SecretValues {
  Config env{};     // By variable.
  Config config{};  // By setting.

  std::vector<std::string> all() const {
    std::vector<std::string> values;
    for (const Config* map : {&env, &config}) {
      for (const auto& [key, value] : *map) values.push_back(value);
    }
    return values;
  }
};

struct RunContext {
  std::string job_name;
  std::string execution_id;
  std::string node_name;
  std::int64_t group = 0;
  std::uint32_t attempt = 1;
  std::uint64_t fence = 0;
  Instant scheduled_at;  // For a step, that of its pipeline run. Zero for manual runs.
  Config config;         // Includes `secrets.config`.
  model::RunInputsPtr inputs{};  // Null: none.
  Path spool_path;
  Path spare_path{};  // For use_spare(), to make that file of; empty: none.
  SecretValues secrets{};
  Instant started_at{};
  // Which of the run's nodes this is, from 1. A retry on another node keeps the number. It is 0 in
  // adopt(), and if the leader is too old to send it.
  std::uint32_t target_number = 0;
  model::PipelineContextPtr pipeline{};  // Null outside of pipelines.
  // An executor that can tell the streams apart also writes the files of process::stream_path().
  bool keeps_streams = false;
  // Replaces `spool_path` for an executor that returns its output, and so rarely needs the path.
  // Any thread may call it.
  std::function<Path()> make_spool_path{};
  bool has_former_defaults = false;  // See model/jobs/job_defaults.h.
};

struct RunResult {
  bool success = false;
  std::string error;    // Empty on success; else the first line of the stored output.
  std::string trailer;  // Text behind the output (time-out note ...), may be empty.
  bool lost = false;    // What became of the run is not known.
  std::optional<Instant> finished_at{};     // When that was not right now.
  std::optional<std::int32_t> exit_code{};  // See model::Execution.
  bool timed_out = false;
  std::optional<std::string> output{};  // The whole output of a run that has no spool file.
  Duration retry_after{0};              // See model::Execution.
  std::uint32_t http_status = 0;
};

// Of a run that is lost because its node was away when it ended.
inline constexpr std::string_view kLostText =
    "the run ended while the node was down; its exit status is unknown";

// Identifies work that can outlive the node's process, so that adopt() finds it after a restart.
// The run journal stores it. An empty handle identifies nothing.
struct Handle {
  process::ProcessId process{};  // A process on this machine. It is cleared by a reboot.
  std::string token{};           // Anything else, such as a container id. Opaque to the node.

  bool is_empty() const { return process.pid == 0 && token.empty(); }
};

struct Events {
  // The work begins. At most once, before `finished`; never from inside start().
  std::function<void(const Handle&)> started;
  std::function<void(RunResult)> finished;  // Exactly once, never from inside start().
};

class Run {
 public:
  // After `finished`: that is written down. Before: the agent ends, and the work may go on.
  virtual ~Run() = default;
  // Ends the run early: TERM, grace, KILL. `finished` still comes. Idempotent.
  virtual void cancel(std::string_view reason) = 0;
};

class Executor {
 public:
  virtual ~Executor() = default;
  virtual std::unique_ptr<Run> start(RunContext context, Events events) = 0;

  // The part of a config that adopt() needs; the node keeps it on its disk.
  virtual Config config_to_keep(const Config&) const { return {}; }
  // Reattaches to a run that the node started before it restarted; `handle` is empty when it was
  // not recorded. Calls `finished` only. Null: such a run ended with the node's process.
  virtual std::unique_ptr<Run> adopt(RunContext, const Handle&, Events) { return nullptr; }
};

}  // namespace dkron::executor
