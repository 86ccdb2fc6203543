#include "lib/cloud/throttling.h"

#include "lib/cloud/aws_service.h"
#include "lib/cloud/cloud_test_support.h"

namespace dkron::cloud {
namespace {

TEST(Backoff, waits_double_up_to_the_longest_and_obey_the_server_once) {
  Backoff backoff(milliseconds(300));
  backoff.obey({{"retry-after", "15"}});
  for (const int least_ms : {15'000, 200, 300, 300}) {
    const Duration wait = backoff.next();
    EXPECT_GE(wait, milliseconds(least_ms));
    EXPECT_LT(wait, milliseconds(least_ms + 150));
  }
  EXPECT_GE(backoff.total(), milliseconds(15'800));
}

using ThrottledSession = test::CloudTest;

TEST_F(ThrottledSession, repeats_a_throttled_request_for_as_long_as_its_caller_waits) {
  on("GET /", [tries = 0](const net::Request&) mutable {
    if (++tries == 1)
      return says(400, "<ErrorResponse><Error><Code>Throttling</Code></Error></ErrorResponse>");
    net::Response response = says(tries == 3 ? 200 : 429, "done");
    if (tries > 3) response.headers.emplace_back("Retry-After", "3600");
    return response;
  });
  const Query query{
      .parameters = {},
      .deadline = system_clock().steady() + seconds(30),
      .wait_out = [](Backoff& backoff, const Error&) { return backoff.next() < hours(1); }};
  const CloudSession session("test", query, environment());
  const CloudRequest request{.what = "get", .url = url_, .explain = &explain_aws_error};
  EXPECT_EQ(session.fetch(request).value(), "done");
  EXPECT_EQ(session.fetch(request).error().code, ErrorCode::RateLimited);
  EXPECT_EQ(requests().size(), 4U);
}

}  // namespace
}  // namespace dkron::cloud
