#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "lib/base/log.h"
#include "roles/api/api_fixture.h"

namespace dkron::api {
namespace {

class RestoreTest : public testing_support::ApiTest {
 protected:
  net::Response restore(std::string body, const std::string& query = "?format=json") {
    return ask(net::Method::Post, "/v1/restore" + query, std::move(body));
  }
};

TEST_F(RestoreTest, reads_every_list_and_stores_parents_first) {
  EXPECT_EQ(restore("\xef\xbb\xbf"
                    R"([{"name":"b","parent_job":"a"}] [{"name":"a"}])",
                    "")
                .body,
            R"("[\"success create a\",\"success create b\"]")");
  EXPECT_EQ(restore("name: c\n").body, R"(["success create c"])");
}

TEST_F(RestoreTest, warns_of_unknown_fields) {
  const net::Response response = restore(R"([{"name":"a","color":1}])");
  EXPECT_EQ(response.body,
            R"(["success create a","warning a: unknown field \"color\" is ignored"])");
  EXPECT_EQ(net::find_header(response.headers, "X-Dkron-Warning"),
            "job a: unknown field \"color\" is ignored");
}

TEST_F(RestoreTest, stores_nothing_of_a_file_with_an_error) {
  EXPECT_EQ(restore("[{\"name\":\"a\"},\n 5]").body,
            "job number 2: a job must be an object, not number (line 2, column 2)");
  EXPECT_EQ(restore(R"([{"name":"a"}] x)").status, 400);
  EXPECT_EQ(restore(R"([{"name":"a","parent_job":"b"}])").status, 400);
  EXPECT_EQ(restore("a=b").status, 404);
  EXPECT_TRUE(control_.restored.empty());
}

TEST_F(RestoreTest, an_oversized_job_fails_alone) {
  for (const std::size_t size : {300'000U, 3'000'000U}) {
    EXPECT_EQ(restore(R"([{"name":"a"},{"name":"big","owner":")" + std::string(size, 'x') +
                      R"("},{"name":"c"}])")
                  .body,
              R"(["success create a","fail create big",)"
              R"("error big: the job is larger than 256 KiB","success create c"])");
  }
}

TEST_F(RestoreTest, names_the_limit_of_yaml) {
  const net::Response response = restore("name: " + std::string(300'000, 'a'));
  EXPECT_EQ(response.status, 413);
  EXPECT_THAT(response.body, testing::HasSubstr("YAML is limited to 256 KiB"));
}

TEST_F(RestoreTest, limits_the_warnings_in_its_response) {
  std::string jobs;
  for (int i = 0; i < 1'100; ++i) jobs += R"({"name":"a",")" + std::string(250, 'x') + R"(":1})";
  log::set_level(log::Level::Error);
  const std::string result = restore(jobs).body;
  log::set_level(log::Level::Info);
  EXPECT_THAT(result, testing::EndsWith("more are omitted; see the server's log\"]"));
}

}  // namespace
}  // namespace dkron::api
