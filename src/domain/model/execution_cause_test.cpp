#include "domain/model/execution_cause.h"

#include <gtest/gtest.h>

#include "domain/model/unicode.h"

namespace dkron::model {
namespace {

Execution ended_with(std::string output, std::optional<std::int32_t> exit_code = std::nullopt) {
  Execution execution;
  execution.started_at = Instant::from_unix(100);
  execution.finished_at = execution.started_at + milliseconds(40'020);
  execution.output = std::move(output);
  execution.exit_code = exit_code;
  return execution;
}

TEST(ExecutionCause, a_failure_quotes_its_last_line_that_says_something) {
  EXPECT_EQ(describe_cause(ended_with("exit status 3\n", 3)), "exit code 3");
  EXPECT_EQ(describe_cause(ended_with("", 3)), "exit code 3");
  EXPECT_EQ(describe_cause(ended_with(
                "exit status 1\n5%\r9%\r\x1b[1;31mno\ttable\x1b[0m\r\n  at f (a.js:1)\n}\n\n", 1)),
            "exit code 1: no table");
  EXPECT_EQ(describe_cause(ended_with("signal: killed\nstep 4\n", 137)),
            "exit code 137: signal: killed");
  EXPECT_EQ(describe_cause(ended_with("Get \"http://a/?key=1\": connection refused\n")),
            "connection refused");
}

TEST(ExecutionCause, a_quoted_url_has_no_credentials) {
  EXPECT_EQ(describe_cause(ended_with("exit status 22\nhttps://u:p@a/b?token=s3 failed\n", 22)),
            "exit code 22: https://***@a/b?token=*** failed");
  EXPECT_EQ(describe_cause_briefly(ended_with("Get \"HTTP://a/?token=s3\": refused")),
            "Get \"HTTP://a/?token=***\": refused");
}

TEST(ExecutionCause, masking_changes_only_user_information_and_query_values) {
  EXPECT_EQ(mask_urls("Cannot GET /a?x=1&y=&s3\n(see 'http://b?k=v=w'). db://u:p@ss@h,db://v@i"),
            "Cannot GET /a?x=***&y=&***\n(see 'http://b?k=***'). db://***@h,db://***@i");
  for (const char* text :
       {"", "why? a=b", "x?y=1", "is it /tmp?", "a@b http://c/d@e", "://", "/?)"})
    EXPECT_EQ(mask_urls(text), text);
}

TEST(ExecutionCause, a_timeout_names_the_limit_and_not_the_signal) {
  Execution execution = ended_with("signal: killed\n", 137);
  execution.timed_out = true;
  EXPECT_EQ(describe_cause(execution), "timed out after 40s");
  execution.output += "shell: Job 'x' execution time exceeding defined timeout 30s. Job was killed";
  EXPECT_EQ(describe_cause(execution), "timed out after 30s");
}

TEST(ExecutionCause, an_http_error_is_named_whatever_the_result) {
  Execution execution =
      ended_with("received response code does not match the expected code\nbusy\n</html>");
  execution.http_status = 503;
  EXPECT_EQ(describe_cause(execution), "HTTP 503: busy");
  execution.success = true;
  EXPECT_EQ(describe_cause(execution), "HTTP 503");
  execution.http_status = 399;
  EXPECT_EQ(describe_cause(execution), "");
}

TEST(ExecutionCause, any_output_gives_a_short_valid_line) {
  std::string line = "\xff";
  for (int i = 0; i < 9'000; ++i) line += "é";
  const std::string cause = describe_cause(ended_with("exit status 1\n" + line + "\x1b[", 1));
  EXPECT_TRUE(is_valid_utf8(cause));
  EXPECT_LE(cause.size(), kCauseQuoteLimitBytes + 20);
}

}  // namespace
}  // namespace dkron::model
