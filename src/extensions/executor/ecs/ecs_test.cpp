// The failures that moto cannot produce. The rest is tested in tests/peers/test_ecs.py.
#include <gmock/gmock.h>

#include <boost/json.hpp>
#include <deque>

#include "extensions/executor/blocking_test_support.h"
#include "extensions/executor/containers.h"
#include "extensions/executor/ecs/ecs_plan.h"
#include "lib/cloud/cloud_test_support.h"

namespace dkron::executor {
namespace {

std::string ecs_command(const std::string& overrides) {
  RunContext context;
  context.config = {{"taskdefName", "app"}, {"overrides", overrides}};
  const auto launch = read_ecs_launch(context, {});
  return launch ? boost::json::serialize(launch->overrides.at("command")) : "error";
}

TEST(EcsSettings, quotes_protect_commas_in_the_command) {
  EXPECT_EQ(ecs_command(R"(echo,"Hello, ""dkron""")"), R"(["echo","Hello, \"dkron\""])");
  EXPECT_EQ(ecs_command(R"(sh, "-c" ,echo "ä",,)"), R"(["sh","-c","echo \"ä\"","",""])");
  EXPECT_EQ(ecs_command(R"(echo,"open)"), "error");
  EXPECT_EQ(ecs_command(R"(echo,"a"b)"), "error");
}

TEST(EcsSettings, the_shorter_time_limit_applies) {
  const auto limit = [](const Config& config) { return read_ecs_rules(config).value().timeout; };
  EXPECT_EQ(limit({}), seconds(12'000));
  EXPECT_EQ(limit({{"timeout", "10h"}}), hours(10));
  EXPECT_EQ(limit({{"timeout", "10h"}, {"maxAttempts", "2"}}), seconds(12));
}

TEST(EcsSettings, a_wrong_setting_is_named) {
  net::Loop loop;
  const Descriptor descriptor = ecs_descriptor(loop);
  const Config wrong = {{"taskdefBody", "{}"}, {"region", "example.com/"}, {"fargate", "yes"},
                        {"maxAttempts", "0"},  {"propagateTags", "ALL"},   {"roleArn", "jobs"}};
  for (const auto& [key, value] : wrong) {
    const auto checked = descriptor.check_plan({{"taskdefName", "app"}, {key, value}});
    ASSERT_FALSE(checked) << key;
    EXPECT_NE(checked.error().message.find(key), std::string::npos) << checked.error().message;
  }
}

class EcsTest : public cloud::test::CloudTest {
 protected:
  EcsTest() {
    for (const char* name : {"AWS_ENDPOINT_URL_ECS", "AWS_ENDPOINT_URL_CLOUDWATCH_LOGS"})
      ::setenv(name, url_.c_str(), 1);
    for (const char* name : {"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_REGION"})
      ::setenv(name, "test", 1);
    on("POST /", [script = script_](const net::Request& request) {
      const std::string_view target = net::find_header(request.headers, "X-Amz-Target");
      auto& responses = (*script)[std::string(target.substr(target.find('.') + 1))];
      if (responses.empty()) return says(400, R"({"__type": "Unexpected"})");
      const auto [status, body] = responses.front();
      if (responses.size() > 1) responses.pop_front();
      return says(status, body);
    });
    respond("DescribeTaskDefinition", R"({"taskDefinition": {"taskDefinitionArn": "arn:app:1",
        "containerDefinitions": [{"name": "proxy", "essential": false}, {"name": "app"}]}})");
  }

  // The last response to an action is repeated.
  void respond(const std::string& action, const std::string& body, int status = 200) {
    (*script_)[action].emplace_back(status, body);
  }
  void let_task_stop(const std::string& fields) {
    respond("RunTask", R"({"tasks": [{"taskArn": "arn:task/1"}]})");
    respond("DescribeTasks", R"({"tasks": [], "failures": [{"reason": "MISSING"}]})");
    respond("DescribeTasks", R"({"tasks": [{"lastStatus": "STOPPED", )" + fields + "}]}");
  }
  void throttle(const std::string& action, const std::string& type, const std::string& message) {
    respond(action, R"({"__type": ")" + type + R"(", "message": ")" + message + "\"}", 400);
  }
  void define(const std::string& containers) {
    script_->clear();
    respond("DescribeTaskDefinition",
            R"({"taskDefinition": {"containerDefinitions": [)" + containers + "]}}");
  }
  RunResult run(Config config = {}) {
    config.emplace("taskdefName", "app");
    const auto executor = ecs_descriptor(loop_).make();
    TestRun attempt(loop_, *executor, std::move(config));
    RunResult result = attempt.wait();
    output_ = attempt.output();
    return result;
  }

  using Script = std::map<std::string, std::deque<std::pair<int, std::string>>>;
  std::shared_ptr<Script> script_ = std::make_shared<Script>();
  net::Loop loop_;
  std::string output_;
};

TEST_F(EcsTest, the_watched_container_decides_the_result) {
  let_task_stop(R"("stopCode": "EssentialContainerExited", "stoppedReason": "exited",
      "containers": [{"name": "proxy", "exitCode": 0},
                     {"name": "app", "exitCode": 137, "reason": "OutOfMemoryError"}])");
  const RunResult result = run();
  EXPECT_EQ(result.error, "exit status 137: OutOfMemoryError");
  EXPECT_EQ(result.trailer,
            "Warning: there is no output, because the container does not use awslogs");
}

TEST_F(EcsTest, a_task_that_is_stopped_from_outside_has_failed_whatever_its_exit_code) {
  for (const std::string code : {"UserInitiated", "SpotInterruption", "TerminationNotice", ""}) {
    define(R"({"name": "app"})");
    let_task_stop(R"("stopCode": ")" + code + R"(", "stoppedReason": "why",
                     "containers": [{"name": "app", "exitCode": 0}])");
    const RunResult result = run();
    EXPECT_EQ(result.error, "ecs: the task was stopped while it ran: why") << code;
    EXPECT_EQ(result.exit_code, std::nullopt);
  }
  define(R"({"name": "app"})");
  let_task_stop(R"("stopCode": "UserInitiated", "containers": [{"name": "app", "exitCode": 143}])");
  EXPECT_EQ(run({{"success_codes", "0,143"}}).error,
            "exit status 143: the task was stopped while it ran: UserInitiated");
}

TEST_F(EcsTest, a_task_that_another_essential_container_ends_has_failed) {
  const auto error_after = [this](const std::string& first_to_stop, const std::string& db_code) {
    define(R"({"name": "app"}, {"name": "db"})");
    if (!first_to_stop.empty()) {
      respond("DescribeTasks", R"({"tasks": [{"lastStatus": "RUNNING", "containers": [{"name": ")" +
                                   first_to_stop + R"(", "lastStatus": "STOPPED"},
          {"name": "app", "lastStatus": "RUNNING"}, {"name": "db", "lastStatus": "RUNNING"}]}]})");
    }
    let_task_stop(R"("stopCode": "EssentialContainerExited", "containers": [
        {"name": "app", "exitCode": 0}, {"name": "db", "exitCode": )" +
                  db_code + "}]");
    return run().error;
  };
  EXPECT_EQ(error_after("", "143"), "");
  EXPECT_EQ(error_after("", "1"), "ecs: the essential container db exited with status 1");
  EXPECT_EQ(error_after("db", "0"), "ecs: the essential container db exited with status 0");
  EXPECT_EQ(error_after("app", "1"), "");
}

// There are more refusals than tries for any other error.
TEST_F(EcsTest, throttling_is_waited_out_in_all_its_forms) {
  throttle("RunTask", "InvalidParameterException", "subnet: Rate exceeded (ErrorCode: Throttling)");
  throttle("RunTask", "ClientException", "Too many concurrent attempts to create a new revision");
  for (int i = 0; i < 4; ++i) throttle("RunTask", "ThrottlingException", "Rate exceeded");
  throttle("DescribeTasks", "ThrottlingException", "Rate exceeded");
  let_task_stop(R"("containers": [{"name": "app", "exitCode": 0}])");
  EXPECT_EQ(run().error, "");
}

TEST_F(EcsTest, refused_credentials_and_garbage_fail_the_run) {
  respond("RunTask", R"({"__type": "AccessDeniedException", "Message": "no"})", 400);
  EXPECT_EQ(run().error, "ecs: RunTask failed: AccessDeniedException: no");
  define("5");
  EXPECT_EQ(run().error, "ecs: the task definition has no essential container");
}

TEST_F(EcsTest, a_task_without_an_exit_code_fails_with_the_reason) {
  let_task_stop(R"("stoppedReason": "CannotPullContainerError", "containers": [{"name": "app"}])");
  EXPECT_EQ(run().error, "ecs: the task stopped without an exit code: CannotPullContainerError");
}

TEST_F(EcsTest, a_task_that_cannot_be_placed_fails_with_the_reason) {
  respond("RunTask", R"({"tasks": [], "failures": [{"reason": "RESOURCE:MEMORY"}]})");
  EXPECT_EQ(run().error, "ecs: ECS did not start the task: RESOURCE:MEMORY");
}

TEST_F(EcsTest, a_repeated_start_has_the_same_client_token) {
  respond("RunTask", R"({"__type": "ThrottlingException"})", 400);
  respond("RunTask", "", 500);
  let_task_stop(R"("containers": [{"name": "app", "exitCode": 0}])");
  EXPECT_TRUE(run().success);
  const auto sent = requests();
  EXPECT_NE(sent.at(1).body.find(R"("clientToken":"dkron-)"), std::string::npos);
  EXPECT_EQ(sent.at(3).body, sent.at(1).body);
}

TEST_F(EcsTest, a_task_whose_start_was_not_confirmed_is_found_and_followed) {
  respond("RunTask", "", 500);
  respond("RunTask", R"({"__type": "ClientException"})", 400);
  respond("ListTasks", R"({"taskArns": ["arn:task/1"]})");
  respond("DescribeTasks", R"({"tasks": [{"lastStatus": "STOPPED",
                                          "containers": [{"name": "app", "exitCode": 0}]}]})");
  EXPECT_TRUE(run().success);
}

TEST_F(EcsTest, late_and_throttled_log_events_are_written_once) {
  (*script_)["DescribeTaskDefinition"].clear();
  respond("DescribeTaskDefinition", R"({"taskDefinition": {"containerDefinitions": [{"name": "app",
      "logConfiguration": {"logDriver": "awslogs",
                           "options": {"awslogs-group": "g", "awslogs-stream-prefix": "p"}}}]}})");
  respond("DescribeTasks", R"({"tasks": [{"lastStatus": "RUNNING"}]})");
  let_task_stop(R"("startedAt": 1, "stoppedReason": "the instance was terminated")");
  const std::string second = R"({"timestamp": 20002, "eventId": "2", "message": "second"})";
  respond("FilterLogEvents", R"({"events": [)" + second + "]}");
  respond("FilterLogEvents", R"({"__type": "ThrottlingException"})", 400);
  respond(
      "FilterLogEvents",
      R"({"events": [{"timestamp": 20001, "eventId": "1", "message": "first"}, )" + second + "]}");
  EXPECT_EQ(run().trailer, "");
  EXPECT_EQ(output_, "second\nfirst\n");
  EXPECT_NE(requests().back().body.find(R"("startTime":10002)"), std::string::npos);
}

}  // namespace
}  // namespace dkron::executor
