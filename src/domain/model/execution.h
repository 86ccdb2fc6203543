// Execution: one attempt of a run on one node (spec rest-api 3.2, engine 1.3).
//
// A plain value. The public id is derived, never stored: start time in nanoseconds, '-', node name.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "domain/model/jobs/inputs.h"
#include "domain/model/pipeline_context.h"
#include "lib/base/time.h"

namespace dkron::model {

// Which attempt is meant, before it has a start and with it an id.
struct RunKey {
  std::uint64_t uid = 0;  // Of the job.
  std::int64_t group = 0;
  std::uint32_t attempt = 1;
  friend auto operator<=>(const RunKey&, const RunKey&) = default;
};

// What a run under way has written from `offset` on, up to kLimitBytes. The node drops the head of
// an output that grows without end, so `offset` may be larger than it was asked for.
struct OutputPart {
  static constexpr std::size_t kLimitBytes = std::size_t{256} * 1024;
  std::uint64_t offset = 0;
  std::string text;
  // False: the run is over at its node, and its output came with its result. Text is there all the
  // same when the output was longer, and the node still has it.
  bool is_known = false;
};

struct Execution {
  static constexpr Duration kRetryAfterLimit = hours(1);

  std::string job_name;
  Instant started_at;   // Zero: it never started.
  Instant finished_at;  // Zero: it runs.
  bool success = false;
  bool lost = false;
  std::string output;
  std::string node_name;
  std::int64_t group = 0;
  std::uint32_t attempt = 1;
  Instant scheduled_at;  // Zero for manual and dependent runs, unless they repeat one that has it.
  std::uint64_t output_bytes = 0;  // Written by the run, before the cap.
  bool output_truncated = false;   // By the cap, not by a query's limit.
  std::string canceled_by;         // Who wanted it to end early; "": nobody.
  // Of its process, as a shell tells it: 128 + the signal that ended it. Absent: it had none, or
  // nobody saw its end.
  std::optional<std::int32_t> exit_code;
  bool timed_out = false;  // The time limit in its executor's settings ended it.
  RunInputsPtr inputs;
  std::string repeats;  // The id of the execution that this run repeats; "": none.
  // Of the run of another job that this one goes back to over its parents; 0: none.
  std::int64_t root_group = 0;
  Instant retry_at;  // The next attempt begins then; zero: none waits.
  bool is_backfill = false;
  Duration retry_after{0};     // The least pause before a retry, if its receiver asked for one.
  Values values{};             // For the job's children. Only in a node's result.
  bool never_started = false;  // Its work is known not to have started, whatever `started_at` says.
  // The original output, if the leader leaves the job's alert processors to the outbox.
  std::shared_ptr<const std::string> alert_output{};
  std::uint32_t http_status = 0;  // Of the response that it received; 0: none.
  bool found_no_node = false;     // Ask found_no_node(), which also knows older executions.

  std::string id() const { return make_id(started_at, node_name); }
  static std::string make_id(Instant started_at, const std::string& node_name) {
    return std::to_string(started_at.unix_nanos()) + "-" + node_name;
  }
};

}  // namespace dkron::model
