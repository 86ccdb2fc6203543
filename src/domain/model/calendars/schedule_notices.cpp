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
  if (job->is_child()) return {};
  std::string notice = find_closed_day_notice(*job, server_zone, now);
  if (notice.empty()) return {};
  return {std::move(notice)};
}

}  // namespace dkron::model
