#include "core/runner/report.h"

#include <algorithm>

#include "core/state/commands.h"
#include "core/state/jobs/transaction.h"
#include "domain/model/rows.h"
#include "domain/model/twin_messages.h"
#include "domain/model/unicode.h"
#include "domain/model/values.h"

namespace dkron::runner {

using model::set_time;

Duration retry_delay(std::uint32_t attempt, Random& random) {
  const std::uint32_t doublings = std::min(attempt - 1, 20U);
  const Duration pause = std::min<Duration>(kRetryCap, kRetryBase * (std::int64_t{1} << doublings));
  const auto percent = 80 + static_cast<std::int64_t>(random.below(41));
  return pause * percent / 100;
}

raft::Command started_command(std::uint64_t uid, const model::Execution& execution) {
  store::StartedCommand command;
  command.set_uid(uid);
  command.set_group(execution.group);
  command.set_node(execution.node_name);
  command.set_attempt(execution.attempt);
  set_time(command.mutable_started_at(), execution.started_at);
  return state::make_command(state::Kind::Started, command);
}

raft::Command done_command(std::uint64_t uid, model::Execution execution, Instant now,
                           Random& random) {
  if (const std::size_t size = execution.output.size(); size > kReportedOutputBytes) {
    execution.output.erase(0, size - kReportedOutputBytes);
    execution.output_bytes = std::max<std::uint64_t>(execution.output_bytes, size);
    execution.output_truncated = true;
  }
  store::DoneCommand command;
  command.set_uid(uid);
  command.set_group(execution.group);
  command.set_node(execution.node_name);
  command.set_attempt(execution.attempt);
  if (!execution.started_at.is_zero()) set_time(command.mutable_started_at(), execution.started_at);
  set_time(command.mutable_finished_at(), execution.finished_at);
  // The node has checked them, but the size of the state must not depend on that.
  const bool has_valid_values = model::validate_values(execution.values).has_value();
  if (has_valid_values)
    command.mutable_values()->insert(execution.values.begin(), execution.values.end());
  command.set_success(execution.success && has_valid_values);
  command.set_lost(execution.lost);
  command.set_never_started(execution.never_started);
  command.set_canceled_by(state::caller_text(execution.canceled_by));
  model::set_ending(execution, &command);
  command.set_output(std::move(execution.output));
  if (const auto& original = execution.alert_output)
    command.set_alert_output(
        std::string(model::tail_at_character(*original, kReportedOutputBytes)));
  command.set_output_bytes(execution.output_bytes);
  command.set_output_truncated(execution.output_truncated);
  command.set_retry_delay_ns(retry_delay(execution.attempt, random).count());
  command.set_retry_after_ns(
      std::clamp(execution.retry_after, Duration(0), model::Execution::kRetryAfterLimit).count());
  command.set_chance(static_cast<std::uint32_t>(random.below(1000)));
  set_time(command.mutable_now(), now);
  return state::make_command(state::Kind::Done, command);
}

}  // namespace dkron::runner
