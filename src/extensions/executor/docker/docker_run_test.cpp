// The failure paths of a run, against a scripted Engine API.
#include <gmock/gmock.h>

#include <boost/json.hpp>
#include <fstream>

#include "extensions/executor/blocking_test_support.h"
#include "extensions/executor/container_settings.h"
#include "extensions/executor/containers.h"
#include "extensions/executor/docker/docker_plan.h"
#include "lib/base/text/base64.h"
#include "lib/cloud/cloud_test_support.h"

namespace dkron::executor {
namespace {

class DockerRunTest : public cloud::test::CloudTest {
 protected:
  DockerRunTest() {
    ::setenv("DOCKER_HOST", ("tcp://" + host_).c_str(), 1);
    ::setenv("DOCKER_CONFIG", directory_.path().c_str(), 1);
    on("GET /_ping", "OK");
    on("POST /v1.41/containers/create", R"({"Id": "c"})", 201);
    on("POST /v1.41/containers/c/start", "", 204);
    on("GET /v1.41/containers/c/logs", "");
    on("GET /v1.41/events", event("start") + event("die"));
    let_exit(0);
  }

  static std::string event(const std::string& action, const std::string& signal = "") {
    return R"({"Action": ")" + action + R"(", "Actor": {"Attributes": {"signal": ")" + signal +
           "\"}}}\n";
  }
  void let_exit(int code, const std::string& stop_signal = "") {
    RunContext context;
    context.job_name = "job";
    context.node_name = "node";
    context.group = 7;
    const boost::json::object labels{{kAttemptLabel, attempt_id(context)}};
    const boost::json::object container{
        {"Id", "c"},
        {"Config", boost::json::object{{"Labels", labels}, {"StopSignal", stop_signal}}},
        {"State", boost::json::object{{"Status", "exited"}, {"ExitCode", code}}}};
    on("GET /v1.41/containers/c/json", boost::json::serialize(container));
  }
  RunResult run(Config config = {}) {
    config.emplace("image", "registry.test/app");
    const auto executor = docker_descriptor(loop_, false).make();
    return TestRun(loop_, *executor, std::move(config)).wait();
  }

  net::Loop loop_;
};

TEST_F(DockerRunTest, each_stream_is_also_kept_by_itself) {
  const auto frame = [](char stream, const std::string& text) {
    const std::string entry = "2026-01-01T00:00:00.000000000Z " + text;
    return std::string{stream, 0, 0, 0, 0, 0, 0, static_cast<char>(entry.size())} + entry;
  };
  on("GET /v1.41/containers/c/logs", frame(1, "[1,\n") + frame(2, "log\n") + frame(1, "2]\n"));
  const auto executor = docker_descriptor(loop_, false).make();
  TestRun container(loop_, *executor, {{"image", "registry.test/app"}});
  ASSERT_TRUE(container.wait().success);
  EXPECT_EQ(container.output(), "[1,\nlog\n2]\n");
  EXPECT_EQ(container.output(process::StreamKind::Output), "[1,\n2]\n");
  EXPECT_EQ(container.output(process::StreamKind::Errors), "log\n");
}

TEST_F(DockerRunTest, a_container_that_is_stopped_from_outside_has_failed_whatever_its_exit_code) {
  EXPECT_TRUE(run().success);
  on("GET /v1.41/events", event("kill", "1") + event("die"));
  EXPECT_TRUE(run().success) << "SIGHUP does not ask it to stop";
  let_exit(0, "SIGHUP");
  EXPECT_EQ(run().error, "docker: the container was stopped while it ran");
  on("GET /v1.41/events", event("kill", "15") + event("die"));
  let_exit(143);
  EXPECT_EQ(run({{"success_codes", "143"}}).error,
            "exit status 143: the container was stopped while it ran");
}

TEST_F(DockerRunTest, a_container_that_a_restart_of_the_engine_may_have_stopped_is_lost) {
  on("GET /v1.41/events", "");
  on("GET /v1.41/info", R"({"LiveRestoreEnabled": true, "SystemTime": "2026-01-01T00:00:00Z"})");
  EXPECT_TRUE(run().success);
  on("GET /v1.41/info", R"({"LiveRestoreEnabled": false, "SystemTime": "2026-01-01T00:00:00Z"})");
  EXPECT_TRUE(run().lost);
  on("GET /v1.41/events", [](const net::Request& request) {
    std::string of_others;
    for (int i = 0; i < 256; ++i) of_others += event("exec_start");
    return says(200, request.find_query("filters") == nullptr ? of_others : "");
  });
  EXPECT_TRUE(run().success) << "newer events have displaced those of the container";
}

TEST_F(DockerRunTest, podman_is_also_asked_whether_a_user_stopped_the_container) {
  on("GET /_ping", [](const net::Request&) {
    net::Response response = says(200, "OK");
    response.headers.emplace_back("Libpod-Api-Version", "5.4.2");
    return response;
  });
  on("GET /v4.0.0/libpod/containers/c/json", R"({"State": {}})");
  EXPECT_TRUE(run().success);
  on("GET /v4.0.0/libpod/containers/c/json", R"({"State": {"StoppedByUser": true}})");
  EXPECT_EQ(run().error, "docker: the container was stopped while it ran");
}

TEST_F(DockerRunTest, an_engine_that_hides_its_events_causes_a_warning) {
  on("GET /v1.41/events", "", 403);
  const RunResult result = run();
  EXPECT_TRUE(result.success);
  EXPECT_THAT(result.trailer, testing::HasSubstr("unknown whether the container was stopped"));
}

TEST_F(DockerRunTest, the_rate_limit_of_a_registry_is_waited_out) {
  on("POST /v1.41/images/create", [tries = 0](const net::Request&) mutable {
    if (++tries == 1) return says(500, R"({"message": "toomanyrequests: pull rate limit"})");
    return says(200, tries == 2 ? R"({"error": "status: 429 Too Many Requests"})" : "{}");
  });
  EXPECT_EQ(run({{"pull", "always"}}).error, "");
}

TEST_F(DockerRunTest, a_stored_identity_token_is_sent) {
  std::ofstream(directory_.path() / "config.json")
      << R"({"auths": {"registry.test": {"auth": "MDA6", "identitytoken": "refresh"}}})";
  on("POST /v1.41/images/create", R"({"error": "denied"})");
  EXPECT_EQ(run({{"pull", "always"}}).error,
            "docker: cannot pull the image registry.test/app: denied");
  EXPECT_EQ(header(1, "X-Registry-Auth"),
            encode_base64(R"({"username":"00","password":"","identitytoken":"refresh",)"
                          R"("serveraddress":"registry.test"})"));
}

TEST_F(DockerRunTest, refusals_and_garbage_do_not_go_unreported) {
  on("GET /v1.41/containers/c/logs", "not a log stream");
  EXPECT_THAT(run().trailer, testing::StartsWith("Warning: "));
  on("GET /v1.41/containers/c/json", "", 404);
  EXPECT_TRUE(run().lost);
  on("POST /v1.41/containers/c/start", R"({"message": "no such program"})", 400);
  EXPECT_EQ(run().error, "docker: cannot start the container: no such program");
  on("GET /_ping", "", 403);
  EXPECT_THAT(run().error, testing::HasSubstr("check the node's DOCKER_HOST"));
}

}  // namespace
}  // namespace dkron::executor
