#include "tools/cli/jobs/job_support.h"

#include <gtest/gtest.h>

#include <boost/json.hpp>

namespace dkron::cli {
namespace {

TEST(JobAttention, shows_the_servers_list) {
  json::object job{{"name", "a"},
                   {"troubles", {"deadline_missed", "failing", "pipeline_failed"}},
                   {"failed_pipeline_step", "b"}};
  EXPECT_EQ(job_attention(job), "deadline missed, failing, pipeline failed at b");
  job["failed_pipeline_step"] = "a";
  EXPECT_EQ(job_attention(job), "deadline missed, failing");
  job["troubles"] = json::array();
  EXPECT_EQ(job_attention(job), "");
  job["troubles"] = json::parse(R"(["auto_disabled", "late", "of_a_later_release"])");
  EXPECT_EQ(job_attention(job), "auto-disabled, late, of a later release");
}

}  // namespace
}  // namespace dkron::cli
