#include "core/runner/zone_watch.h"

#include <optional>
#include <utility>

#include "core/runner/planned_jobs.h"
#include "lib/base/log.h"

namespace dkron::runner {
namespace {

// The command is not conditional on the stored time, so it must not race with that time's launch.
constexpr Duration kLaunchMargin = minutes(1);

std::optional<raft::Command> follow_new_rules(const model::Job& job, const TimeZone& server_zone,
                                              Instant now) {
  if (job.next < now + kLaunchMargin) return std::nullopt;
  const auto schedule = model::parse_schedule(job, server_zone);
  if (!schedule || schedule->kind() == cron::Schedule::Kind::Every) return std::nullopt;
  const Instant next = schedule->kind() == cron::Schedule::Kind::Fields
                           ? nearest_activation(*schedule, job.next, job.last_instant)
                           : schedule->instant();
  if (next == job.next || next.is_zero()) return std::nullopt;
  return set_next_command(job.uid, job.schedule_revision, next, now);
}

}  // namespace

ZoneWatch::ZoneWatch(const Services& services)
    : walk_(
          services, "reschedule jobs after a time zone update",
          [zone = services.server_zone](const store::Reader&, const model::Job& job, Instant now) {
            return follow_new_rules(job, zone, now);
          }),
      term_(services) {}

void ZoneWatch::start() {
  term_.begin();
  term_.after(kInterval, [this] { check(); });
}

void ZoneWatch::check() {
  const std::uint64_t changes = TimeZone::refresh();
  if (std::exchange(known_changes_, changes) != changes) {
    log::info("scheduler: Time zone rules have changed; rescheduling jobs");
    walk_.start();
  }
  term_.after(kInterval, [this] { check(); });
}

void ZoneWatch::stop() {
  term_.end();
  if (walk_.is_under_way()) known_changes_ = 0;
  walk_.stop();
}

}  // namespace dkron::runner
