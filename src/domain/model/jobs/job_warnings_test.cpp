#include "domain/model/jobs/job_warnings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "domain/model/jobs/job_json.h"

namespace dkron::model {
namespace {

// Of an hourly job with these further fields, as it is stored.
std::vector<std::string> warnings_with(const std::string& fields) {
  const Instant now = *parse_rfc3339("2026-01-15T10:20:30Z");
  const bool has_schedule = fields.find("\"schedule\"") != fields.npos;
  Job job = *parse_job(
      R"({"name": "a", )" + fields + (has_schedule ? "}" : R"(, "schedule": "@hourly"})"), false);
  job.next = next_activation(job, *parse_schedule(job, TimeZone::utc()), now);
  return job_warnings(job, TimeZone::utc(), now);
}

TEST(JobWarnings, NameFieldsThatAreIgnoredOrSurprising) {
  const std::pair<const char*, const char*> cases[] = {
      {R"("schedule": "0 */90 * * * *", "disabled": true)", "@every 90m"},
      {R"("schedule": "@every 1h", "jitter": "5m")", "jitter is ignored"},
      {R"("parent_job": "p")", "the schedule is ignored"},
      {R"("owner_email": "a@example.test; ops team")", "not an email address"},
      {R"("on_parent": "failure")", "also set parent_job"},
      {R"("retry_on": ["timeout"])", "also set retries"},
      {R"("timezone": "Etc/GMT+5")", "is UTC-5"},
      {R"("tags": {"db": "host:5432"})", R"(the value is "host")"},
      {R"("tags": {"db": "a:b:c"})", R"(the value is "a")"},
      {R"("tags": {"db": "a:0"})", "selects no node"},
      {R"("expires_at": "2026-01-15T10:30:00Z")", "expires before"},
      {R"("schedule": "0/15 * * * ? *")", "runs every 15 seconds"},
      {R"("schedule": "0 8 ? * 2 *")", "form of AWS"},
      {R"("schedule": "0 */5 6-22 * * *", "expect_success_within": "15m")", "no_success"},
      {R"("schedule": "* * * * * mon-fri", "expect_success_within": "1m")", "no_success"},
      {R"("schedule": "0 * * * 1-10 *", "expect_success_within": "1h")", "no_success"},
      {R"("schedule": "0 0 9 * * mon-fri", "expect_success_within": "26h")", "least 72h"},
      {R"("schedule": "@every 2h", "expect_success_within": "1h")", "no_success"},
      {R"("notify_on": ["none", "failure"])", "remove it"}};
  for (const auto& [fields, warning] : cases)
    EXPECT_THAT(warnings_with(fields), ::testing::ElementsAre(::testing::HasSubstr(warning)));
}

TEST(JobWarnings, AreAbsentForAnOrdinaryJob) {
  for (const char* fields :
       {R"("timezone": "Europe/Berlin", "jitter": "5m", "tags": {"kind": "db:2", "a": "b"})",
        R"("schedule": "0 0 12 * * ?", "expect_success_within": "26h")",
        R"("schedule": "0 */5 6-22 ? * *", "expect_success_within": "8h")",
        R"("schedule": "@manually", "parent_job": "p", "on_parent": "always")"})
    EXPECT_THAT(warnings_with(fields), ::testing::IsEmpty()) << fields;
}

}  // namespace
}  // namespace dkron::model
