#include "core/state/cluster/scheduler_pause.h"

#include <utility>

#include "core/state/commands.h"
#include "core/state/machine.h"
#include "domain/model/rows.h"

namespace dkron::state {

using model::get_time;

namespace {

// A limit far in the future was set by a wrong clock, and would stop all jobs until then.
Instant credible_limit(Instant limit, Instant now) {
  return limit.is_zero() || limit - now > kClockBack ? Instant() : limit;
}

}  // namespace

raft::Command make_pause_command(Instant at, std::string by) {
  store::PauseSchedulerCommand command;
  model::set_time(command.mutable_now(), at);
  command.set_by(std::move(by));
  command.set_holds_all(true);
  return make_command(Kind::PauseScheduler, command);
}

const store::SchedulerPause* find_pause(const store::SchedulerState& state, Instant instant) {
  for (const store::SchedulerPause& pause : state.past()) {
    if (get_time(pause.since()) <= instant && instant <= get_time(pause.until())) return &pause;
  }
  const bool is_current = state.has_pause() && get_time(state.pause().since()) <= instant;
  return is_current ? &state.pause() : nullptr;
}

Instant skip_limit(const store::SchedulerState& state, Instant now) {
  return credible_limit(get_time(state.skip_until()), now);
}

Instant takeover_limit(const store::SchedulerState& state, Instant now) {
  return credible_limit(get_time(state.takeover_at()), now);
}

std::string describe(const store::SchedulerPause& pause) {
  const auto text_of = [](const store::Time& time) {
    return format_rfc3339(Instant::from_unix(time.seconds()));
  };
  const std::string period =
      pause.has_until() ? "from " + text_of(pause.since()) + " to " + text_of(pause.until())
                        : "since " + text_of(pause.since());
  return pause.by().empty() ? period : period + " by " + pause.by();
}

}  // namespace dkron::state
