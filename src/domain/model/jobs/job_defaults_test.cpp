#include "domain/model/jobs/job_defaults.h"

#include <gtest/gtest.h>

#include "domain/model/jobs/job_json.h"
#include "domain/model/jobs/next_runs.h"
#include "domain/model/jobs/passed_timer.h"
#include "domain/model/jobs/shell_pipes.h"
#include "domain/model/news.h"
#include "domain/model/rows.h"

namespace dkron::model {
namespace {

constexpr const char* kPipedShell =
    R"("executor": "shell", "executor_config": {"command": "a | b", "shell": "true"})";

Job job_with(const std::string& fields, const std::string& schedule = "0 30 2 * * *") {
  return parse_job(R"({"name": "a", "schedule": ")" + schedule + (fields.empty() ? "\"" : "\", ") +
                   fields + "}")
      .value();
}

Job settled_job(const std::string& fields, const Job* stored = nullptr,
                JobOrigin origin = JobOrigin::Request, const std::string& zone = "Europe/Berlin") {
  Job job = job_with(fields);
  settle_defaults({.timezone = zone}, stored, origin, &job);
  return job;
}

TEST(JobDefaults, a_new_job_runs_on_one_node_and_a_carried_over_one_on_all) {
  EXPECT_EQ(node_count(settled_job("")), 1U);
  EXPECT_EQ(settled_job("", nullptr, JobOrigin::CarriedOver).nodes, "all");
  EXPECT_EQ(node_count(settled_job(R"("tags": {"kind": "web"})")), std::nullopt);
  EXPECT_EQ(settled_job(kPipedShell).executor_config->at("pipefail"), "true");
  EXPECT_EQ(
      settled_job(kPipedShell, nullptr, JobOrigin::CarriedOver).executor_config->at("pipefail"),
      "false");
}

TEST(JobDefaults, an_update_keeps_what_was_written_also_before_the_adoption) {
  Job former = job_with(kPipedShell);
  settle_defaults({.are_former = true}, nullptr, JobOrigin::Request, &former);
  EXPECT_EQ(to_json(former), to_json(job_with(kPipedShell)));
  const Job adopted = settled_job(kPipedShell, nullptr, JobOrigin::CarriedOver);
  for (const Job* stored : {static_cast<const Job*>(&former), &adopted})
    EXPECT_EQ(to_json(settled_job(kPipedShell, stored)), to_json(adopted));
  EXPECT_EQ(settled_job(R"("nodes": 2)", &adopted).nodes, "2");
  EXPECT_EQ(settled_job("", &adopted, JobOrigin::Request, "Asia/Tokyo").cluster_timezone,
            "Europe/Berlin");
}

TEST(JobDefaults, tags_keep_their_meaning_in_an_update) {
  const Job one = settled_job("");
  EXPECT_EQ(node_count(settled_job(R"("tags": {"kind": "web"})", &one)), std::nullopt);
  const Job three = settled_job(R"("nodes": 3)");
  EXPECT_EQ(node_count(settled_job(R"("tags": {"kind": "web"})", &three)), 3U);
  const Job two = settled_job(R"("tags": {"kind": "web"}, "nodes": 2)");
  EXPECT_EQ(node_count(settled_job(R"("tags": {"kind": "db"})", &two)), 2U);
  EXPECT_EQ(node_count(settled_job(R"("tags": {"kind": "db:3"})", &two)), 3U);
  std::optional<StringMap> copy;
  EXPECT_EQ(counted_tags(two, &copy), (StringMap{{"kind", "web:2"}}));
  for (const char* fields :
       {R"("nodes": 0)", R"("nodes": "some")", R"("nodes": 1.5)",
        R"("nodes": 1, "tags": {"a": "b:2"})", R"("nodes": "all", "placement": "sticky")"})
    EXPECT_FALSE(validate(job_with(fields), TimeZone::utc())) << fields;
}

TEST(JobDefaults, a_local_time_runs_once_on_both_nights_in_the_zone_of_the_cluster) {
  const auto runs_after = [](const char* time) {
    std::string text;
    for (const Instant run :
         next_runs(settled_job(""), TimeZone::utc(), parse_rfc3339(time).value(), 2))
      text += format_rfc3339(run) + " ";
    return text;
  };
  EXPECT_EQ(runs_after("2035-03-24T12:00:00Z"), "2035-03-25T01:00:00Z 2035-03-26T00:30:00Z ");
  EXPECT_EQ(runs_after("2035-10-27T12:00:00Z"), "2035-10-28T00:30:00Z 2035-10-29T01:30:00Z ");
}

TEST(JobDefaults, an_interval_with_a_calendar_gets_the_zone_of_the_cluster) {
  Job job = job_with(R"("not_on": ["holidays"])", "@every 1h");
  settle_defaults({.timezone = "Asia/Tokyo"}, nullptr, JobOrigin::Request, &job);
  EXPECT_EQ(job.cluster_timezone, "Asia/Tokyo");
}

TEST(JobDefaults, follow_the_cluster_version) {
  for (const bool is_former : {false, true}) {
    Job job = job_with(R"("executor_config": {"command": "x $DKRON_SCHEDULED_AT"})");
    job.has_former_defaults = is_former;
    EXPECT_EQ(job.node_window() > Duration(0), !is_former);
    EXPECT_EQ(must_each_succeed(job), !is_former);
    EXPECT_EQ(wants(job, News::Missed), !is_former);
  }
  EXPECT_EQ(job_with(R"("missed_runs": {"policy": "skip"})").node_window(), Duration(0));
}

TEST(JobDefaults, a_passed_time_runs_only_within_its_window) {
  const Instant time = parse_rfc3339("2035-01-01T00:00:00Z").value();
  const auto passed = [time](const std::string& fields, Duration late) {
    const Job job = job_with(fields, "@at 2035-01-01T00:00:00Z");
    return find_passed_time(job, parse_schedule(job, TimeZone::utc()).value(), time + late);
  };
  EXPECT_EQ(passed("", -seconds(1)).value(), std::nullopt);
  EXPECT_EQ(passed("", seconds(1)).value(), time);
  EXPECT_FALSE(passed("", minutes(61)));
  EXPECT_EQ(passed(R"("missed_runs": {"window": "2h"})", minutes(119)).value(), time);
  EXPECT_FALSE(passed(R"("missed_runs": {"policy": "skip"})", seconds(6)));
  EXPECT_EQ(passed(R"("disabled": true)", hours(1)).value(), std::nullopt);
}

TEST(ShellPipes, are_found_outside_of_quotes_comments_and_patterns) {
  for (const char* command : {"pg_dump db | gzip > x", "a || b|c", "x=$(a | b)", "(a | b)",
                              "echo \"$(a | b)\"", "case $x in a|b) c | d;; esac"})
    EXPECT_TRUE(has_pipe(command)) << command;
  for (const char* command : {"a || b", "grep 'a|b' x", "grep \"a|b\" x", "echo a\\|b", "a >| b",
                              "a # | b", "case $x in a|b) c;; esac"})
    EXPECT_FALSE(has_pipe(command)) << command;
}

TEST(JobRefusals, a_request_may_have_unrelated_and_empty_fields_but_a_file_may_not) {
  const auto refused = [](const std::string& fields, bool is_strict) {
    std::vector<std::string> warnings;
    Refusals refusals{.is_strict = is_strict};
    return parse_job("{" + fields + "}", false, &warnings, &refusals) && !refusals.texts.empty();
  };
  for (const char* fields : {R"("disable": true)", R"("retrys": 3, "retires": 3)",
                             R"("parentJob": "b")", R"("retry": {"dely": "1s"})", "} {"})
    EXPECT_TRUE(refused(fields, false)) << fields;
  for (const char* fields :
       {R"("disable": false)", R"("tag": {})", R"("run_on_create": true)", R"("notes": "x")",
        R"("output": "x")", R"("tasks": 1)", R"("owner": "a", "owner": "b")"}) {
    EXPECT_FALSE(refused(fields, false)) << fields;
    EXPECT_TRUE(refused(fields, true)) << fields;
  }
}

TEST(JobDefaults, the_window_is_half_the_period_and_follows_the_schedule) {
  const std::vector<std::pair<const char*, Duration>> windows = {
      {"@every 5s", minutes(1)},
      {"@hourly", minutes(30)},
      {"@daily", hours(12)},
      {"@monthly", hours(24)},
      {"0 0 9,10 * * *", minutes(30)},
      {"@at 2099-01-01 09:00", hours(1)},
      {"@after 2099-01-01T00:00:00Z <PT3H", hours(3)},
      {"@manually", minutes(1)}};
  Job job;
  job.name = "a";
  job.timezone = "Europe/Berlin";
  for (const auto& [schedule, window] : windows) {
    job.schedule = schedule;
    settle_defaults({}, nullptr, JobOrigin::Request, &job);
    job = to_job(to_definition(job), {});
    EXPECT_EQ(job.missed().window, window) << schedule;
    EXPECT_FALSE(job.missed_runs);
  }
  job.schedule = "@daily";
  settle_defaults({.are_former = true}, nullptr, JobOrigin::Request, &job);
  EXPECT_EQ(job.missed().window, minutes(1));
  EXPECT_EQ(to_definition(job).default_window_ns(), 0);
  spell_out_defaults(&job);
  EXPECT_EQ(job.missed_runs.value().window, hours(12));
}

}  // namespace
}  // namespace dkron::model
