#include "domain/model/calendars/schedule_notices.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "domain/model/calendars/dates.h"
#include "lib/base/text/lists.h"

namespace dkron::model {
namespace {

constexpr Duration kNoticeYear = hours(24 * 366);
// Calendars are often written years ahead.
constexpr int kClosedDayYears = 15;
// The first working days of two months are at least 26 days apart.
constexpr std::int32_t kShortestMonthDays = 25;
constexpr std::size_t kClosedDaysShown = 4;

bool is_in_period(const Job& job, Instant time) {
  return !time.is_zero() && time >= job.starts_at &&
         (job.expires_at.is_zero() || time <= job.expires_at);
}

std::string find_node_notice(const Job& job) {
  const MissedRuns missed = job.missed();
  if (!job.on_no_node.empty() || job.wait_for_node > Duration(0) ||
      missed.policy == MissedPolicy::Skip || missed.window <= MissedRuns::kDefaultWindow)
    return "";
  return "the missed_runs window does not cover an absent node, so a run fails if its node is "
         "rebooting; set on_no_node to wait";
}

// It compares the schedule with one that runs each local time once, around the clock changes.
std::string find_clock_notice(const Job& job, const cron::Schedule& schedule, Instant now) {
  if (!job.dst_policy.empty() || !schedule.has_fixed_hours()) return "";
  const TimeZone& zone = schedule.zone();
  const Instant from = std::max(now, job.starts_at);
  std::vector<std::string> effects;
  for (Instant change = from;
       zone.next_transition(change, &change) && change < from + kNoticeYear;) {
    Job once = job;
    once.dst_policy = to_string(cron::DstPolicy::RunOnceAfterGap);
    const auto wanted = parse_schedule(once, zone);
    const Instant start = change + schedule.delay() - nanoseconds(1);
    const Instant actual = schedule.next_after(start);
    if (!wanted || wanted->next_after(start) == actual || !is_in_period(job, change)) continue;
    const bool is_gap = zone.to_civil(change).utc_offset_seconds >
                        zone.to_civil(change - nanoseconds(1)).utc_offset_seconds;
    effects.push_back((is_gap ? "loses a run on " : "runs twice on ") +
                      date_text(schedule.day_of(change + schedule.delay())));
  }
  if (effects.empty()) return "";
  return "when the clocks change, the job " + joined(effects, " and ") +
         "; set dst_policy to run_once_after_gap to run it once";
}

// The closed days of a monthly or rarer schedule, within a year of the first one.
std::vector<std::string> list_closed_days(const Job& job, const cron::Schedule& on_any_day,
                                          Instant now) {
  std::vector<std::string> closed;
  Instant until = now + kClosedDayYears * kNoticeYear;
  Instant time = on_any_day.next_after(std::max(now, job.starts_at - nanoseconds(1)));
  while (is_in_period(job, time) && time < until) {
    const std::int32_t day = on_any_day.day_of(time);
    const Instant next = on_any_day.next_after_day(day);
    if (!next.is_zero() && on_any_day.day_of(next) - day < kShortestMonthDays) return {};
    // No open day follows the end of a calendar, so no setting would help there.
    const auto open = job.days->next(day);
    if (!open) break;
    const bool is_before_calendar = !job.days->previous(day) && *open - day > 7;
    if (*open != day && !is_before_calendar) {
      if (closed.empty()) until = time + kNoticeYear;
      closed.push_back(date_text(day));
    }
    time = next;
  }
  return closed;
}

std::string find_closed_day_notice(const Job& job, const TimeZone& server_zone, Instant now) {
  if (job.days == nullptr || job.moves_closed_times()) return "";
  Job on_any_day = job;
  on_any_day.days = nullptr;
  const auto schedule = parse_schedule(on_any_day, server_zone);
  if (!schedule || schedule->kind() != cron::Schedule::Kind::Fields) return "";
  std::vector<std::string> days = list_closed_days(job, *schedule, now);
  if (days.empty()) return "";
  const std::size_t further = days.size() - std::min(days.size(), kClosedDaysShown);
  days.resize(days.size() - further);
  return "its calendars exclude " + joined(days) +
         (further > 0 ? " and " + std::to_string(further) + " more of its days" : "") +
         ", so the job gets no run for " + (days.size() == 1 ? "that month" : "those months") +
         "; set on_closed to next or previous to run it on the nearest open day";
}

}  // namespace

std::vector<std::string> find_schedule_notices(const SharedJob& job, const TimeZone& server_zone,
                                               Instant now) {
  std::vector<std::string> notices;
  if (job->is_child()) return notices;
  const auto schedule = job.schedule(server_zone);
  if (!schedule || schedule->kind() == cron::Schedule::Kind::Manually) return notices;
  const auto add = [&notices](std::string notice) {
    if (!notice.empty()) notices.push_back(std::move(notice));
  };
  add(find_node_notice(*job));
  add(find_clock_notice(*job, *schedule, now));
  add(find_closed_day_notice(*job, server_zone, now));
  return notices;
}

}  // namespace dkron::model
