#include "core/needs/needs.h"

#include <gmock/gmock.h>

#include "core/needs/dkron4_result.h"
#include "core/needs/dkron4_settings.h"
#include "extensions/executor/brokers.h"
#include "extensions/executor/builtin.h"
#include "extensions/executor/containers.h"
#include "lib/process/test_support.h"

namespace dkron::needs {
namespace {

using Settings = model::StringMap;
constexpr Program kDkron4Agent{true};

model::Job job_with(const std::string& executor, Settings config = {}) {
  model::Job job;
  job.name = "j";
  job.executor = executor;
  job.executor_config = std::move(config);
  return job;
}

// "REQUIRED|PREFERRED"
std::string unmet(const model::Job& job, RunTraits run = {}, Program program = kDkron4Agent) {
  const Needs all = of_run(job, run);
  EXPECT_EQ(why_unfit(all, {false, state::kMaxClusterVersion}), "");
  return list_unmet(all, Strength::Required, program) + "|" +
         list_unmet(all, Strength::Preferred, program);
}

Settings translated(const std::string& executor, Settings config) {
  model::Job job = job_with(executor, std::move(config));
  EXPECT_EQ(unmet(job), "|");
  translate_for_dkron4({std::make_shared<model::Job>(job), 7, "n", 2, 9, Instant::from_unix(60)},
                       &job);
  return *job.executor_config;
}

TEST(Needs, every_setting_of_every_executor_has_a_rule_for_dkron4) {
  using namespace executor;
  net::Loop loop;
  process::Spawner spawner(loop, testing_support::the_reaper.connect().value());
  for (const Descriptor& one :
       {shell_descriptor(loop, spawner), http_descriptor(loop), grpc_descriptor(loop),
        kafka_descriptor(loop), nats_descriptor(loop), pubsub_descriptor(loop),
        rabbitmq_descriptor(loop), docker_descriptor(loop, false), ecs_descriptor(loop),
        kubernetes_descriptor(loop)}) {
    for (const Setting& setting : one.settings)
      EXPECT_TRUE(has_dkron4_rule(one.name, setting.name)) << one.name << " " << setting.name;
  }
}

TEST(Needs, follow_from_the_values_of_settings) {
  const std::vector<std::tuple<std::string, Settings, std::string>> cases = {
      {"shell", {{"output", "merged"}, {"kill_children", "0"}, {"unknown", "x"}}, "|"},
      {"shell", {{"output", "stdout"}}, "|output"},
      {"shell", {{"env", R"({"A": "1,2"})"}}, "a comma in a value of env|"},
      {"shell", {{"payload", std::string(87'380, 'A')}}, "|"},
      {"shell", {{"payload", std::string(87'384, 'A')}}, "a payload of more than 64 KiB|"},
      {"shell", {{"command", "x $DKRON_FENCE-1"}}, "the variable DKRON_FENCE|"},
      {"shell", {{"command", "x ${DKRON_FENCE:-0}"}}, "|the variable DKRON_FENCE"},
      {"shell", {{"command", "x $DKRON_OUTPUT_DIR $DKRON_SCHEDULED_AT"}}, "|"},
      {"shell", {{"command", "x $DKRON_OUTPUT"}, {"env", "DKRON_OUTPUT=y"}}, "|"},
      {"shell", {{"command", "DKRON_OUTPUT=y; x $DKRON_OUTPUT $MY_DKRON_RUN_ID"}}, "|"},
      {"shell", {{"command", "sudo DKRON_FENCE=$DKRON_FENCE x"}}, "the variable DKRON_FENCE|"},
      {"shell",
       {{"command", "x $DKRON_FENCE"}, {"env", "OLD_DKRON_FENCE=1"}},
       "the variable DKRON_FENCE|"},
      {"http", {{"headers", R"(["A: b:c"])"}}, "|a colon in the value of a header"},
      {"http", {{"headers", R"({"host": "h"})"}}, "the Host header|"},
      {"http", {{"bodyBase64", "/w=="}}, "a binary bodyBase64|"},
      {"http", {{"signingSecret", "x"}}, "the http setting \"signingSecret\"|"},
      {"grpc", {{"url", "grpcs://h/s/m"}}, "gRPC over TLS|"},
      {"grpc", {{"expectCode", "0,5"}, {"tlsEnable", "false"}}, "several codes in expectCode|"},
      {"kafka", {{"partition", "0"}, {"compression", "lz4"}}, "partition|compression"},
      {"nats", {{"request", "T"}}, "request|"},
      {"rabbitmq", {{"routing_key", "k"}, {"queue.create", ""}}, "routing_key with queue.create|"},
      {"ftp", {{"command", "$DKRON_FENCE"}}, "|"}};
  for (const auto& [executor, config, expected] : cases)
    EXPECT_EQ(unmet(job_with(executor, config)), expected) << executor;
}

TEST(Needs, are_met_by_the_previous_release_and_by_no_earlier_one) {
  const Needs run_id = of_run(job_with("shell", {{"command", "x $DKRON_RUN_ID"}}));
  EXPECT_EQ(why_unfit(run_id, {false, state::kOldestLiveVersion}), "");
  EXPECT_LE(required_version(run_id), state::kOldestLiveVersion);
  const Program outdated{false, state::kOldestLiveVersion - 1};
  EXPECT_NE(why_unfit({}, outdated), "");
  EXPECT_FALSE(are_met({}, Strength::Required, outdated));
}

TEST(Needs, follow_from_the_kind_of_run) {
  using enum RunTraits::Time;
  EXPECT_EQ(unmet(job_with("http")), "|");
  EXPECT_EQ(unmet(job_with("http"), {Late}), "|passing the scheduled time");
  EXPECT_EQ(unmet(job_with("http"), {Past}), "passing the scheduled time|");
  EXPECT_EQ(unmet(job_with("http", {{"runHeaders", "false"}}), {Past}), "|");
  EXPECT_EQ(unmet(job_with("shell"), {Past}), "|");
  EXPECT_EQ(unmet(job_with("shell"), {.has_inputs = true}), "inputs|");
  EXPECT_EQ(unmet(job_with("shell"), {.has_values = true}), "passing values between jobs|");
  EXPECT_EQ(unmet(job_with("nats"), {.time = Past, .has_values = true}), "|");
}

TEST(Needs, include_only_the_job_fields_that_concern_the_node) {
  model::Job job = job_with("shell");
  job.pool = "p";
  EXPECT_EQ(required_version(of_run(job)), 0U);
  job.secrets.env["A"] = "a";
  job.inputs["MODE"].default_value = "fast";
  job.max_run_time = seconds(1);
  EXPECT_EQ(required_version(of_run(job)), state::kOldestLiveVersion);
  EXPECT_EQ(unmet(job), "inputs, the job field \"secrets\"|max_run_time");
}

TEST(Dkron4Settings, are_translated) {
  using testing::IsSupersetOf;
  EXPECT_EQ(translated("shell", {{"env", R"({"A": "1"})"}, {"timeout", "0s"}}),
            (Settings{{"env",
                       "A=1,DKRON_JOB_NAME=j,DKRON_NODE_NAME=n,DKRON_EXECUTION_GROUP=7,"
                       "DKRON_ATTEMPT=2,DKRON_SCHEDULED_AT=1970-01-01T00:01:00Z"}}));
  EXPECT_TRUE(translated("shell", {{"mem_limit", "1G"}}).contains("timeout"));
  EXPECT_THAT(translated("http", {{"expectCode", "404,200-202,201"},
                                  {"expectBody", "/ok/"},
                                  {"bodyBase64", "aGk="},
                                  {"username", "u"},
                                  {"password", "p"},
                                  {"headers", R"(["A: 1", "broken", "a: 2"])"}}),
              IsSupersetOf(Settings{{"expectCode", "200,201,202,404"},
                                    {"expectBody", "ok"},
                                    {"body", "hi"},
                                    {"headers", R"(["A: 1, 2","Authorization: Basic dTpw"])"}}));
  EXPECT_EQ(translated("http", {{"expectCode", "2xx"}}).at("expectCode").size(), 399U);
  EXPECT_EQ(translated("grpc", {{"url", "grpc://h:1/s/m"}}).at("url"), "h:1/s/m");
  EXPECT_EQ(translated("kafka", {{"tlsEnable", "1"}}).at("tlsEnable"), "true");
  EXPECT_EQ(translated("rabbitmq", {{"queue.create", "0"},
                                    {"routing_key", "k"},
                                    {"exchange", "amq.default"},
                                    {"message.base64Body", ""}}),
            (Settings{{"queue.name", "k"}, {"routing_key", "k"}}));
}

TEST(Dkron4Result, gets_an_exit_code_to_which_success_codes_apply) {
  const auto result_of = [](const char* executor, std::string output, bool success = false) {
    model::Execution result;
    result.started_at = Instant::from_unix(1);
    result.success = success;
    result.output = std::move(output);
    translate_dkron4_result(job_with(executor, {{"success_codes", "3,137"}}), &result);
    return result;
  };
  EXPECT_TRUE(result_of("shell", "exit status 3\nhi").success);
  EXPECT_EQ(result_of("shell", "exit status 3\nhi").output, "hi");
  EXPECT_EQ(result_of("shell", "exit status 4\n").exit_code, 4);
  EXPECT_FALSE(result_of("shell", "exit status 3\n", true).success) << "the job printed that";
  EXPECT_FALSE(result_of("shell", "signal: killed\n").success);
  EXPECT_EQ(result_of("shell", "signal: aborted (core dumped)\n").exit_code, 134);
  EXPECT_EQ(result_of("shell", "chdir /x: no such file or directory\n").exit_code, std::nullopt);
  EXPECT_TRUE(result_of("shell",
                        "signal: killed\nshell: Job 'x' execution time exceeding defined timeout "
                        "1s. Job was killed")
                  .timed_out);
  EXPECT_TRUE(result_of("http", "Get \"u\": x (Client.Timeout exceeded)\n").timed_out);
  EXPECT_TRUE(result_of("shell", std::string(256'000, 'x')).output.ends_with("cannot match it."));
}

}  // namespace
}  // namespace dkron::needs
