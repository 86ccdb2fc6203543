#include "roles/api/write_options.h"

#include "roles/api/test_support.h"

namespace dkron::api {
namespace {

using net::Method;
using Kind = state::Condition::Kind;

Result<state::WriteOptions> read(net::Headers headers, Method method = Method::Post,
                                 const std::string& body = "") {
  net::Request request = testing_support::request_of(method, "/v1/jobs/a/run?wait");
  request.headers = std::move(headers);
  request.body = body;
  return read_write_options(Exchange(request, net::Responder(nullptr), {}));
}

TEST(WriteOptions, the_tag_of_a_job_is_its_condition) {
  EXPECT_EQ(read({})->only_if.kind, Kind::None);
  const auto one = read({{"If-Match", make_etag(17)}});
  EXPECT_EQ(one->only_if.kind, Kind::Revision);
  EXPECT_EQ(one->only_if.revisions, std::vector<std::uint64_t>{17});
  EXPECT_EQ(read({{"If-Match", "\"1\", W/\"2\", \"x\", 4"}})->only_if.revisions,
            (std::vector<std::uint64_t>{1, 2, 0, 0}));
  EXPECT_EQ(read({{"If-Match", " * "}})->only_if.kind, Kind::Exists);
  EXPECT_EQ(read({{"If-None-Match", "*"}})->only_if.kind, Kind::Absent);
  EXPECT_FALSE(read({{"If-None-Match", "\"1\""}}));
  EXPECT_FALSE(read({{"If-None-Match", "*"}, {"If-Match", "*"}}));
}

TEST(WriteOptions, a_key_names_one_question) {
  const net::Headers key{{"Idempotency-Key", "k"}};
  const auto first = read(key)->repeatable;
  EXPECT_NE(first.request_id, 0U);
  EXPECT_EQ(read(key)->repeatable.request_id, first.request_id);
  EXPECT_EQ(read(key)->repeatable.fingerprint, first.fingerprint);
  EXPECT_EQ(read(key, Method::Post, "b")->repeatable.request_id, first.request_id);
  EXPECT_NE(read(key, Method::Post, "b")->repeatable.fingerprint, first.fingerprint);
  EXPECT_NE(read({{"Idempotency-Key", "l"}})->repeatable.request_id, first.request_id);
  EXPECT_EQ(read(key, Method::Delete)->repeatable.request_id, 0U);
  EXPECT_FALSE(read({{"Idempotency-Key", std::string(256, 'k')}}));
  EXPECT_NE(continued(first, 1).request_id, first.request_id);
  EXPECT_EQ(continued({}, 1).request_id, 0U);
}

}  // namespace
}  // namespace dkron::api
