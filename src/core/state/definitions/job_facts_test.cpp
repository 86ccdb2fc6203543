#include "core/state/definitions/job_facts.h"

#include <gtest/gtest.h>

#include "domain/model/jobs/job_json.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

std::optional<Duration> max_delay_of(const std::string& fields) {
  const model::Job job = model::parse_job(R"({"name":"a",)" + fields + "}").value();
  return facts_of(model::to_definition(job), {}).max_delay;
}

TEST(JobFacts, only_a_job_that_asks_for_it_has_a_deadline) {
  const std::string hourly = R"("schedule":"@hourly")";
  const std::string after = R"("schedule":"@after 2035-01-02T15:04:00Z <PT2H")";
  const std::string skip = R"(,"missed_runs":{"policy":"skip","window":"1h"})";
  const std::string wait = R"(,"wait_for_node":"30s")";
  EXPECT_EQ(max_delay_of(hourly), std::nullopt);
  EXPECT_EQ(max_delay_of(hourly + wait), std::nullopt);
  EXPECT_EQ(max_delay_of(hourly + R"(,"missed_runs":{"policy":"all"})"), seconds(60));
  EXPECT_EQ(max_delay_of(hourly + R"(,"missed_runs":{"window":"1s"})"), seconds(5));
  EXPECT_EQ(max_delay_of(hourly + R"(,"missed_runs":{"window":"1s"})" + wait), seconds(35));
  EXPECT_EQ(max_delay_of(hourly + skip), seconds(5));
  EXPECT_EQ(max_delay_of(hourly + skip + wait), seconds(35));
  EXPECT_EQ(max_delay_of(after), hours(2));
  EXPECT_EQ(max_delay_of(after + R"(,"missed_runs":{"window":"10s"})"), hours(2));
  EXPECT_EQ(max_delay_of(after + skip), seconds(5));
}

}  // namespace
}  // namespace dkron::state
