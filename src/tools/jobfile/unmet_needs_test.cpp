#include "tools/jobfile/unmet_needs.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "domain/model/jobs/job_json.h"

namespace dkron::jobfile {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// Of a job at 08:30 that needs a step, whose root has these fields.
std::vector<std::string> unmet_needs(const std::string& root, const std::string& within) {
  const std::map<std::string, std::string> jobs{
      {"root", R"({"name": "root", )" + root + "}"},
      {"step", R"({"name": "step", "parent_job": "root"})"}};
  const auto job = model::parse_job(
      R"({"name": "a", "schedule": "0 30 8 * * *", "needs": [{"job": "step", "within": ")" +
          within + "\"}]}",
      false);
  return find_unmet_needs(
      job.value(),
      [&jobs](const std::string& name) { return model::parse_job(jobs.at(name), false).value(); },
      parse_rfc3339("2035-01-10T10:00:00Z").value());
}

TEST(UnmetNeeds, are_found_only_if_no_time_can_meet_them) {
  const auto is_too_short = ElementsAre(HasSubstr("no scheduled time within 1h"));
  EXPECT_THAT(unmet_needs(R"("schedule": "@manually")", "12h"), ElementsAre(HasSubstr("manually")));
  EXPECT_THAT(unmet_needs(R"("schedule": "0 0 2 * * *")", "1h"), is_too_short);
  EXPECT_THAT(unmet_needs(R"("schedule": "0 0 9 * * *")", "1h"), is_too_short);
  EXPECT_THAT(unmet_needs(R"("schedule": "@hourly", "expires_at": "2035-01-01T00:00:00Z")", "1h"),
              is_too_short);
  EXPECT_THAT(unmet_needs(R"("schedule": "0 0 2 * * *")", "7h"), IsEmpty());
  EXPECT_THAT(unmet_needs(R"("schedule": "0 0 8 1 12 *")", "1h"), IsEmpty());
  // The result depends on the phase, or on the leader's time zone.
  EXPECT_THAT(unmet_needs(R"("schedule": "@every 24h")", "1h"), IsEmpty());
  EXPECT_THAT(unmet_needs(R"("schedule": "0 0 2 * * *", "timezone": "UTC")", "1h"), IsEmpty());
}

}  // namespace
}  // namespace dkron::jobfile
