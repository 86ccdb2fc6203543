// Calendars as the store has them, and what they come to for a job.
//
// Every call reads the store: worker threads only.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/state/write.h"
#include "domain/model/calendars/calendar.h"
#include "domain/model/jobs/job.h"
#include "lib/cron/days.h"
#include "storage/store/store.h"
#include "store.pb.h"
#include "core/state/features.h"

namespace dkron::state {

// Each change of one moves the activations of its jobs in a single command.
inline constexpr std::uint32_t kCalendarJobsLimit = 10'000;
// The `by` of the leader's own change, which drops the days before last year.
inline constexpr const char* kCalendarExtension = "automatic extension";

// What somebody wants of a calendar.
struct CalendarChange {
  std::string name;
  std::optional<cron::Days> days;  // Absent: it is deleted.
  std::string by{};                // For the record; see caller_text().
  std::optional<model::Recurrence> recurrence{};
  std::uint64_t only_if_revision = 0;  // 0: any.
  bool is_complete = false;
};

Result<std::optional<store::Calendar>> find_calendar(const store::Reader& reader,
                                                     const std::string& name);
// Fails if no further job may use the calendar.
Result<void> check_room_in_calendar(const std::string& name, const store::Calendar& calendar);
// In the order of names.
Result<void> visit_calendars(
    const store::Reader& reader,
    const std::function<void(const std::string& name, const store::Calendar&)>& visit);

cron::Days get_days(const store::Calendar& calendar);
std::optional<model::Recurrence> get_recurrence(const store::Calendar& calendar);

struct EndingCalendar {
  std::string name;
  std::optional<std::int32_t> last_day;  // Nullopt: it has no days.
};
inline constexpr std::int32_t kCalendarNoticeDays = 30;
// The calendars in use whose days end within that many days, or have ended, unless they recur or
// are declared complete. None below kSafeDefaultsVersion, which the declaration needs.
Result<std::vector<EndingCalendar>> list_ending_calendars(const store::Reader& reader, Instant now);
// "holidays ends on 2035-12-26; open-days ended on 2034-12-29". It names only the first few.
std::string describe_ending_calendars(const std::vector<EndingCalendar>& calendars, Instant now);

bool uses_calendar(const model::Job& job, const std::string& name);
// Sets what the job's schedule needs of its calendars, as they would be behind `change` (null: as
// they are). One that does not exist has no days.
Result<void> read_days(const store::Reader& reader, model::Job* job,
                       const CalendarChange* change = nullptr);

// What saving a calendar needs of the cluster.
inline Requirement requirement_of_calendar(bool is_complete) {
  return is_complete ? Requirement{kSafeDefaultsVersion, "a complete calendar"} : Requirement{};
}
// The write that asks for the change.
Write to_write(const CalendarChange& change);

// For the leader: the change with the activations of all jobs that it moves.
Result<store::SetCalendarCommand> plan_change(const store::Reader& reader,
                                              const CalendarChange& change,
                                              const TimeZone& server_zone, Instant now);

}  // namespace dkron::state
