#include "core/archive/drill_schedule.h"

#include <algorithm>
#include <utility>

#include "lib/base/assert.h"

namespace dkron::archive {
namespace {

constexpr std::size_t kDrillFailureBytes = 600;
// Longer than the age of the row that a follower reads.
constexpr Duration kShortestFollowerLead = seconds(5);
// After a failure, drills take at most this share of the time.
constexpr int kRetryShare = 10;

}  // namespace

DrillSchedule::DrillSchedule(Services services)
    : services_(std::move(services)),
      timer_(services_.loop.make_timer()),
      ready_at_(services_.clock.steady() + std::min(services_.interval, kStartDelay)) {
  DK_ASSERT(services_.interval > Duration(0));
  check_after(kTick);
}

Instant DrillSchedule::due_at(const store::Drills& drills) const {
  const store::Drill& last = drills.last();
  const Instant now = services_.clock.wall();
  const Instant ready = now + (ready_at_ - services_.clock.steady());
  const Instant finished = Instant::from_unix_nanos(last.finished_at_ns());
  const bool has_moved =
      last.node() == services_.node_name && last.location() != services_.location;
  // A clock that was ahead must not postpone all later drills.
  if (!drills.has_last() || has_moved || finished > now + kTimeLimit) return ready;
  const Duration length(last.finished_at_ns() - last.started_at_ns());
  const Duration retry = std::min(services_.interval, std::max(kRetryDelay, kRetryShare * length));
  return std::max(ready, finished + (last.failure().empty() ? services_.interval : retry));
}

bool DrillSchedule::is_running(const store::Drills& drills) const {
  const store::Drill& drill = drills.running();
  const Duration age = services_.clock.wall() - Instant::from_unix_nanos(drill.started_at_ns());
  if (!drills.has_running() || std::chrono::abs(age) > kTimeLimit + kFollowerLead) return false;
  if (drill.node() == services_.node_name) return drills.count() == own_.number();
  return services_.is_alive(drill.node());
}

Duration DrillSchedule::follower_lead() const {
  return std::clamp(services_.interval, kShortestFollowerLead, kFollowerLead);
}

bool DrillSchedule::is_overdue() const {
  const store::Drills drills = services_.read().value_or(store::Drills());
  const Duration allowed = 4 * follower_lead() + std::min(services_.interval, 2 * kTimeLimit);
  return services_.clock.wall() > due_at(drills) + allowed;
}

void DrillSchedule::check_after(Duration delay) {
  timer_->start(delay, [this] { check(); });
}

void DrillSchedule::check() {
  const auto drills = services_.read();
  if (drills && drills->running().node() == services_.node_name && drills->count() > own_.number())
    return give_up(*drills);
  if (!drills || is_running(*drills) || services_.clock.wall() < due_at(*drills)) {
    due_since_.reset();
    return check_after(kTick);
  }
  if (!due_since_) due_since_ = services_.clock.steady();
  const bool is_leader = services_.is_leader();
  const Duration waited = services_.clock.steady() - *due_since_;
  if (is_leader && waited < follower_lead()) return check_after(kTick);
  // A new leader may still be saving its first files. After that, a missing backup is a failure.
  const bool insists = is_leader && waited >= 3 * follower_lead();
  services_.find_backup([this, insists, number = drills->count() + 1](bool is_found) {
    if (is_found || insists) return start(number);
    check_after(follower_lead() / 3);
  });
}

void DrillSchedule::start(std::uint64_t number) {
  due_since_.reset();
  store::RecordDrillCommand command;
  command.set_number(number);
  store::Drill& drill = *command.mutable_drill();
  drill.set_node(services_.node_name);
  drill.set_location(services_.location);
  drill.set_started_at_ns(services_.clock.wall().unix_nanos());
  services_.submit(state::make_write(state::Kind::RecordDrill, command),
                   [this, command](const Result<std::string>& written) {
                     if (!written) return check_after(follower_lead() / 3);
                     own_ = command;
                     services_.run([this](const Result<Instant>& result) { finish(result); });
                   });
}

// The others wait for a drill that this server does not run: it has restarted since, or never
// learned that its start was recorded. A start without a node and a time holds up nobody.
void DrillSchedule::give_up(const store::Drills& drills) {
  store::RecordDrillCommand command;
  command.set_number(drills.count() + 1);
  services_.submit(state::make_write(state::Kind::RecordDrill, command),
                   [this](const Result<std::string>&) { check_after(kShortestFollowerLead); });
}

void DrillSchedule::finish(const Result<Instant>& result) {
  store::Drill& drill = *own_.mutable_drill();
  DK_ASSERT(drill.finished_at_ns() == 0);
  drill.set_finished_at_ns(std::max(services_.clock.wall().unix_nanos(), drill.started_at_ns()));
  if (result) {
    drill.set_state_time_ns(result->unix_nanos());
  } else {
    DK_ASSERT(!result.error().message.empty());
    drill.set_failure(result.error().message.substr(0, kDrillFailureBytes));
  }
  record_result();
}

// Until there is a leader, or another server has given up on this drill and started the next.
void DrillSchedule::record_result() {
  services_.submit(state::make_write(state::Kind::RecordDrill, own_),
                   [this](const Result<std::string>& written) {
                     if (written || written.error().code == ErrorCode::InvalidArgument)
                       return check_after(kTick);
                     timer_->start(kTick, [this] { record_result(); });
                   });
}

}  // namespace dkron::archive
