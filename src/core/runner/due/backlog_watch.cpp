#include "core/runner/due/backlog_watch.h"

#include <algorithm>

#include "core/state/cluster/backlog.h"
#include "core/state/commands.h"

namespace dkron::runner {

void BacklogWatch::start(const store::SchedulerBacklog& stored) {
  record_ = stored;
  is_behind_ = true;  // If the record is current.
  started_at_ = services_.clock.steady();
  next_record_at_ = Duration(0);
}

void BacklogWatch::observe(bool is_behind) {
  // A new leader must first read the due jobs to learn that they still have to wait.
  if (!is_behind && services_.clock.steady() - started_at_ < milliseconds(500)) return;
  const bool was_behind = std::exchange(is_behind_, is_behind);
  if (!is_behind) return;
  const Instant now = services_.clock.wall();
  const Duration steady = services_.clock.steady();
  if (!was_behind || !state::is_current(record_, now)) {
    record_.set_since_ns(now.unix_nanos());
    next_record_at_ = steady + kRecordInterval;
  }
  record_.set_window_start_ns(state::default_window_start(record_, now).unix_nanos());
  record_.set_seen_at_ns(now.unix_nanos());
  if (steady < next_record_at_) return;
  next_record_at_ = steady + kRecordInterval;
  // If it fails, the next record replaces it.
  services_.propose(
      {state::make_command(state::Kind::RecordBacklog, record_)}, [](const auto&) {}, false);
}

bool BacklogWatch::has_delayed(Instant time, Instant leading_since) const {
  const Instant since = Instant::from_unix_nanos(record_.since_ns()).floor_seconds();
  return std::min(since, leading_since) <= time &&
         time < Instant::from_unix_nanos(record_.seen_at_ns());
}

Duration BacklogWatch::length() const {
  const Instant now = services_.clock.wall();
  if (!is_behind_ || !state::is_current(record_, now)) return Duration(0);
  return std::max(now - Instant::from_unix_nanos(record_.since_ns()), Duration(0));
}

}  // namespace dkron::runner
