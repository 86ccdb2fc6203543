#include "domain/model/shared_job.h"

#include <gtest/gtest.h>

#include "domain/model/jobs/job_size.h"
#include "domain/model/test_support.h"

namespace dkron::model {
namespace {

Job job_to_share(const std::string& fields = "") {
  return parse_job(R"({"name":"a","schedule":"~ 30 2 * * *")" + fields + "}").value();
}

// Copies of one parsed schedule refer to the same zone object.
bool shares_schedule(const SharedJob& job, Job revision) {
  const auto schedule = job.schedule(TimeZone());
  const auto revised = job.revised(std::move(revision)).schedule(TimeZone());
  return &revised.value().zone() == &schedule.value().zone();
}

TEST(SharedJob, a_revision_is_parsed_again_only_if_its_times_can_differ) {
  const SharedJob job = job_to_share();
  EXPECT_TRUE(shares_schedule(job, job_to_share(R"(,"owner":"b")")));
  for (const char* edit :
       {R"(,"name":"b")", R"(,"schedule":"@daily")", R"(,"timezone":"UTC")",
        R"(,"dst_policy":"skip")", R"(,"jitter":"1h")", R"(,"schedules":["@daily"])"})
    EXPECT_FALSE(shares_schedule(job, job_to_share(edit))) << edit;
  Job with_days = *job;
  with_days.days = std::make_shared<const cron::Days>();
  EXPECT_FALSE(shares_schedule(job, with_days));
}

TEST(SharedJob, the_schedule_follows_the_zone_of_the_server_that_asks) {
  const SharedJob job = job_to_share();
  for (const TimeZone& zone : {TimeZone(), TimeZone::fixed(hours(2))})
    EXPECT_EQ(job.schedule(zone)->zone().name(), zone.name());
}

TEST(SharedJob, is_validated_like_a_job) {
  const auto text = [](const Result<void>& valid) { return valid ? "" : valid.error().message; };
  for (const char* edit :
       {"", R"(,"schedule":"x","timezone":"x")", R"(,"dst_policy":"x")",
        R"(,"schedule":"","parent_job":"b")", R"(,"schedule":"@every 1s","only_on":["c"])",
        R"(,"schedule":"","timezone":"Japan","schedules":["@daily","TZ=Japan @hourly"])"}) {
    const Job job = job_to_share(edit);
    EXPECT_EQ(text(validate(SharedJob(job), TimeZone())), text(validate(job, TimeZone()))) << edit;
  }
}

TEST(JobSize, the_estimate_counts_nested_settings_and_empty_entries) {
  std::vector<Job> jobs(5, job_to_share());
  EXPECT_TRUE(is_roughly_within(jobs[0], 100));
  const std::string text(100, 'x');
  jobs[0].processors["log"]["key"] = text;
  jobs[1].inputs["A"].options = {text};
  jobs[2].secrets.config[text] = "";
  jobs[3].needs = {{text}};
  jobs[4].notify_on.resize(50);
  for (const Job& job : jobs) EXPECT_FALSE(is_roughly_within(job, 100)) << json_of(job);
}

TEST(SharedJob, schedules_are_validated_in_the_zone_of_the_job) {
  const TimeZone server_zone = TimeZone::load("Europe/Berlin").value();
  Job job;
  job.name = "a";
  job.timezone = "Asia/Tokyo";
  job.schedules = {"@daily", "TZ=Asia/Tokyo @hourly"};
  EXPECT_TRUE(validate(job, server_zone));
  job.schedules = {"@daily", "TZ=Europe/Berlin @hourly"};
  const auto mixed = validate(job, server_zone);
  ASSERT_FALSE(mixed);
  EXPECT_NE(mixed.error().message.find("Europe/Berlin, but those before it are in Asia/Tokyo"),
            std::string::npos);
  EXPECT_FALSE(validate(SharedJob(job), server_zone));
}

}  // namespace
}  // namespace dkron::model
