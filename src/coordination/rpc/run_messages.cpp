#include "coordination/rpc/run_messages.h"

#include <algorithm>
#include <string>
#include <utility>

#include "domain/model/wire.h"

namespace dkron::rpc {
namespace {

// Of a run in a message, at most, beside its texts; and of the message beside the runs.
constexpr std::size_t kRunBytes = 160;
constexpr std::size_t kNoteBytes = 4096;

std::size_t size_without_output(const model::Execution& run) {
  return kRunBytes + run.job_name.size() + run.node_name.size() + run.canceled_by.size();
}

void shorten(ActiveRuns* runs, std::size_t limit_bytes) {
  std::size_t bytes = kNoteBytes;
  std::size_t outputs = 0;
  std::size_t kept = 0;
  for (const model::Execution& run : runs->executions) {
    const std::size_t size = size_without_output(run);
    if (bytes + size > limit_bytes) break;
    bytes += size;
    outputs += run.output.size();
    ++kept;
  }
  if (const std::size_t left_out = runs->executions.size() - kept; left_out > 0) {
    runs->executions.resize(kept);
    runs->partial_because += std::string(runs->partial_because.empty() ? "" : "; ") +
                             "the response is too large, so runs were omitted (" +
                             std::to_string(left_out) + "); query the leader to see them";
  }
  if (bytes + outputs <= limit_bytes) return;
  const std::size_t share = (limit_bytes - bytes) / kept;
  for (model::Execution& run : runs->executions)
    run.output.erase(0, run.output.size() - std::min(run.output.size(), share));
}

}  // namespace

void set_run(const model::RunKey& run, v1::RunKey* message) {
  message->set_uid(run.uid);
  message->set_group(run.group);
  message->set_attempt(run.attempt);
}

model::RunKey to_key(const v1::RunKey& message) {
  return {message.uid(), message.group(), message.attempt()};
}

v1::ListRunsResponse to_message(const std::vector<model::KnownRun>& runs) {
  v1::ListRunsResponse message;
  for (const model::KnownRun& run : runs) {
    v1::KnownRun* known = message.add_runs();
    set_run(run.key, known->mutable_run());
    known->set_job(run.job);
    model::set_origin(run.origin, known);
    if (!run.started_at.is_zero()) known->set_started_at_ns(run.started_at.unix_nanos());
    if (!run.scheduled_at.is_zero()) known->set_scheduled_at_ns(run.scheduled_at.unix_nanos());
    if (!run.finished_at.is_zero()) known->set_finished_at_ns(run.finished_at.unix_nanos());
    if (run.exit_code) known->set_exit_code(*run.exit_code);
    known->set_http_status(run.http_status);
    known->set_success(run.success);
    known->set_lost(run.lost);
    known->set_has_values(run.has_values);
  }
  return message;
}

std::vector<model::KnownRun> to_known_runs(const v1::ListRunsResponse& message) {
  std::vector<model::KnownRun> runs;
  for (const v1::KnownRun& known : message.runs()) {
    model::KnownRun run{to_key(known.run()), known.job(), {}, model::get_origin(known)};
    if (known.scheduled_at_ns() != 0)
      run.scheduled_at = Instant::from_unix_nanos(known.scheduled_at_ns());
    if (known.started_at_ns() != 0)
      run.started_at = Instant::from_unix_nanos(known.started_at_ns());
    if (known.finished_at_ns() != 0)
      run.finished_at = Instant::from_unix_nanos(known.finished_at_ns());
    if (known.has_exit_code()) run.exit_code = known.exit_code();
    run.http_status = known.http_status();
    run.success = known.success();
    run.lost = known.lost();
    run.has_values = known.has_values();
    runs.push_back(run);
  }
  return runs;
}

::types::v1::GetActiveExecutionsResponse to_message(ActiveRuns runs, std::size_t limit_bytes) {
  shorten(&runs, limit_bytes);
  ::types::v1::GetActiveExecutionsResponse message;
  for (const model::Execution& run : runs.executions) model::to_wire(run, message.add_executions());
  message.set_partial_because(std::move(runs.partial_because));
  return message;
}

}  // namespace dkron::rpc
