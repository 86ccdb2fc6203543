#include "tools/dkron4/stored_job.h"

#include <gtest/gtest.h>

namespace dkron::dkron4 {
namespace {

TEST(StoredJob, reads_the_names_and_nesting_of_the_messages) {
  const auto job = read_stored_job(
      R"({"name":"a","schedule":"@every 1h","executor":"shell","executor_config":{"command":"true"},
          "success_count":7,"status":"success","next":{"seconds":1764000000},"last_error":{},
          "last_success":{"has_value":true,"time":{"seconds":1764000000,"nanos":5}},
          "processors":{"log":{"config":{"forward":"true"}},"files":{}},"expires_at":{},
          "starts_at":{"has_value":true,"time":{"seconds":1764000000,"nanos":5}}})");
  ASSERT_TRUE(job.has_value()) << job.error().message;
  EXPECT_EQ(job->name, "a");
  EXPECT_EQ(job->starts_at, Instant::from_unix(1764000000, 5));
  EXPECT_TRUE(job->expires_at.is_zero());
  EXPECT_EQ(job->success_count, 7);
  EXPECT_EQ(job->last_success, Instant::from_unix(1764000000, 5));
  EXPECT_EQ(job->next, Instant::from_unix(1764000000));
  ASSERT_EQ(job->processors.size(), 2U);
  EXPECT_EQ(job->processors.at("log").at("forward"), "true");
}

TEST(StoredJob, a_zero_expiry_has_passed) {
  const auto job = read_stored_job(
      R"({"name":"a","expires_at":{"has_value":true,"time":{"seconds":-62135596800}}})");
  EXPECT_EQ(job.value().expires_at, Instant::from_unix(1));
}

TEST(StoredJob, tells_what_it_cannot_read) {
  EXPECT_EQ(read_stored_job("\x0a\x01").error().code, ErrorCode::Corrupt);
  EXPECT_FALSE(read_stored_job(R"({"name":5})").has_value());
}

}  // namespace
}  // namespace dkron::dkron4
