#include <gtest/gtest.h>

#include "core/state/calendars/calendars.h"
#include "core/state/test_support.h"

namespace dkron::state {
namespace {

using testing_support::at;
using testing_support::Bench;
using testing_support::job_named;
using testing_support::kStart;

store::SetCalendarCommand calendar_named(const std::string& name) {
  store::SetCalendarCommand command;
  command.set_name(name);
  auto* days = command.mutable_calendar()->add_days();
  days->set_first(7);
  days->set_last(9);
  model::set_time(command.mutable_calendar()->mutable_changed_at(), at(kStart));
  return command;
}

store::SetJobCommand job_with(const Bench& bench, const std::string& name,
                              const std::string& calendar) {
  store::SetJobCommand command;
  *command.mutable_definition() = job_named(name);
  command.mutable_definition()->add_not_on(calendar);
  const auto row = bench.row<store::Calendar>(store::keys::calendar(calendar));
  command.set_calendars_revision(row ? row->revision() : 0);
  return command;
}

store::SetCalendarCommand::Move move_of(const Bench& bench, const std::string& job,
                                        std::int64_t next) {
  store::SetCalendarCommand::Move move;
  move.set_uid(bench.definition(job).uid());
  move.set_schedule_revision(bench.definition(job).schedule_revision());
  model::set_time(move.mutable_next(), at(kStart + next));
  return move;
}

TEST(ApplyCalendars, a_job_needs_its_calendars_and_keeps_them) {
  Bench bench;
  const auto missing = bench.apply(Kind::SetJob, job_with(bench, "a", "days"));
  EXPECT_EQ(missing.code, ErrorCode::NotFound);
  EXPECT_EQ(missing.message, "calendar days not found");
  EXPECT_EQ(bench.apply(Kind::SetCalendar, calendar_named("days")).code, ErrorCode::Ok);
  EXPECT_EQ(bench.apply(Kind::SetJob, job_with(bench, "a", "days")).code, ErrorCode::Ok);
  EXPECT_EQ(bench.apply(Kind::SetJob, job_with(bench, "a", "days")).code, ErrorCode::Ok);
  EXPECT_EQ(bench.apply(Kind::SetJob, job_with(bench, "b", "days")).code, ErrorCode::Ok);

  store::DeleteCalendarCommand removal;
  removal.set_name("days");
  const auto refused = bench.apply(Kind::DeleteCalendar, removal);
  EXPECT_EQ(refused.code, ErrorCode::Conflict);
  EXPECT_EQ(refused.message, "the calendar days is used by 2 jobs");
  bench.set_job(job_named("a"));
  store::DeleteJobCommand deletion;
  deletion.set_name("b");
  EXPECT_EQ(bench.apply(Kind::DeleteJob, deletion).code, ErrorCode::Ok);
  EXPECT_EQ(bench.apply(Kind::DeleteCalendar, removal).code, ErrorCode::Ok);
  EXPECT_EQ(bench.apply(Kind::DeleteCalendar, removal).code, ErrorCode::NotFound);
}

TEST(ApplyCalendars, a_change_moves_all_its_jobs_or_none) {
  Bench bench;
  bench.apply(Kind::SetCalendar, calendar_named("days"));
  bench.apply(Kind::SetJob, job_with(bench, "a", "days"));
  bench.apply(Kind::SetJob, job_with(bench, "b", "days"));
  bench.aim_at("a", 100);
  bench.aim_at("b", -1);  // Due, and not launched yet.
  const auto before = bench.dump();

  store::SetCalendarCommand change = calendar_named("days");
  *change.add_moves() = move_of(bench, "a", 500);
  EXPECT_EQ(bench.apply(Kind::SetCalendar, change).code, ErrorCode::Conflict);
  *change.add_moves() = move_of(bench, "a", 500);
  EXPECT_EQ(bench.apply(Kind::SetCalendar, change).code, ErrorCode::Conflict);
  EXPECT_EQ(bench.dump(), before);

  *change.mutable_moves(1) = move_of(bench, "b", 500);
  EXPECT_EQ(bench.apply(Kind::SetCalendar, change).code, ErrorCode::Ok);
  EXPECT_EQ(model::get_time(bench.state("a").next()), at(kStart + 500));
  EXPECT_EQ(model::get_time(bench.state("b").next()), at(kStart - 1));
  EXPECT_EQ(bench.changes_of<JobChanged>().size(), 2U);
  // What was planned with the days of before does not count any more.
  store::SetJobCommand late = job_with(bench, "c", "days");
  late.set_calendars_revision(late.calendars_revision() - 1);
  EXPECT_EQ(bench.apply(Kind::SetJob, late).code, ErrorCode::Conflict);
}

TEST(Calendars, come_to_the_days_of_a_job) {
  Bench bench;
  const auto add = [&bench](const std::string& name, std::int32_t first, std::int32_t last) {
    store::SetCalendarCommand command = calendar_named(name);
    command.mutable_calendar()->mutable_days(0)->set_first(first);
    command.mutable_calendar()->mutable_days(0)->set_last(last);
    bench.apply(Kind::SetCalendar, command);
  };
  add("work", 1, 5);
  add("more", 10, 20);
  add("free", 3, 11);
  model::Job job;
  ASSERT_TRUE(read_days(bench.store.reader(), &job));
  EXPECT_EQ(job.days, nullptr);
  job.only_on = {"work", "more"};
  job.not_on = {"free"};
  ASSERT_TRUE(read_days(bench.store.reader(), &job));
  EXPECT_EQ(job.days->ranges(), (std::vector<cron::DayRange>{{1, 2}, {12, 20}}));
  const CalendarChange change{"free", cron::Days({{1, 14}})};
  ASSERT_TRUE(read_days(bench.store.reader(), &job, &change));
  EXPECT_EQ(job.days->ranges(), (std::vector<cron::DayRange>{{15, 20}}));
}

}  // namespace
}  // namespace dkron::state
