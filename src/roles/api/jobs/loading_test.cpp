// While jobs are loading, no route answers from the part that is in memory.
#include <gmock/gmock.h>

#include "roles/api/api_fixture.h"

namespace dkron::api {
namespace {

class LoadingJobs : public testing_support::ApiTest {
 protected:
  LoadingJobs() {
    bench_.set_job(state::testing_support::job_named("a"));
    index_.begin_loading(bench_.store.snapshot(), 1);
  }
  Health health() const override {
    Health health;
    health.is_stopping = is_stopping_;
    return health;
  }
  void expect_loading(net::Method method, const std::string& target) {
    const net::Response response = ask(method, target);
    EXPECT_EQ(response.status, 503) << target;
    EXPECT_THAT(response.body, testing::HasSubstr("still loading")) << target;
  }
  bool is_stopping_ = false;
};

TEST_F(LoadingJobs, a_list_waits_for_all_jobs) {
  const auto timer = loop_.make_timer();
  timer->start(milliseconds(50),
               [this] { EXPECT_TRUE(state::load_index(bench_.store.reader(), &index_)); });
  EXPECT_THAT(ask(net::Method::Get, "/v1/jobs").body, testing::HasSubstr(R"("name":"a")"));
}

TEST_F(LoadingJobs, routes_across_jobs_say_so_if_they_cannot_wait) {
  is_stopping_ = true;
  for (const char* target : {"/v1/jobs", "/v1/backup", "/v1/runs", "/v1/missed", "/v1/pipelines"})
    expect_loading(net::Method::Get, target);
  expect_loading(net::Method::Post, "/v1/bulk/jobs/delete?q=a");
  EXPECT_THAT(ask(net::Method::Get, "/v1/attention").body, testing::HasSubstr(R"("counts":{})"));
}

TEST_F(LoadingJobs, routes_of_one_job_find_it) {
  for (const char* target : {"/v1/jobs/a", "/v1/jobs/a/executions"})
    EXPECT_EQ(ask(net::Method::Get, target).status, 200) << target;
}

}  // namespace
}  // namespace dkron::api
