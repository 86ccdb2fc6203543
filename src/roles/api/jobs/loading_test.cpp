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
  void expect_loading(net::Method method, const std::string& target, int status = 503) {
    const net::Response response = ask(method, target);
    EXPECT_EQ(response.status, status) << target;
    EXPECT_THAT(response.body, testing::HasSubstr("still loading")) << target;
  }
};

TEST_F(LoadingJobs, routes_across_jobs_say_so) {
  for (const char* target :
       {"/v1/jobs", "/v1/backup", "/v1/runs", "/v1/missed", "/v1/deadlines", "/v1/pipelines"})
    expect_loading(net::Method::Get, target);
  expect_loading(net::Method::Post, "/v1/bulk/jobs/delete?q=a");
  expect_loading(net::Method::Get, "/v1/attention", 200);
}

TEST_F(LoadingJobs, routes_of_one_job_find_it) {
  for (const char* target : {"/v1/jobs/a", "/v1/jobs/a/executions", "/v1/runs?job=a"})
    EXPECT_EQ(ask(net::Method::Get, target).status, 200) << target;
}

}  // namespace
}  // namespace dkron::api
