// The settings, the choice of the endpoint, and failures. test_pubsub.py tests the credentials.
#include <gmock/gmock.h>

#include "extensions/executor/blocking_test_support.h"
#include "extensions/executor/brokers.h"
#include "extensions/executor/pubsub/pubsub_endpoint.h"
#include "extensions/executor/pubsub/pubsub_message.h"
#include "lib/cloud/cloud_test_support.h"
#include "lib/net/loop.h"

namespace dkron::executor {
namespace {

class PubSubTest : public testing::Test {
 protected:
  static Config complete(Config config) {
    config.insert({{"project", "p"}, {"topic", "jobs"}, {"data", "aGk="}});
    return config;
  }
  static std::string attributes(int count) {
    std::string text = "{";
    for (int i = 0; i < count; ++i) text.append("\"a").append(std::to_string(i)).append(R"(":"",)");
    text.back() = '}';
    return text;
  }
  static std::string request(Config config, std::optional<std::string> payload = {}) {
    RunContext context;
    context.job_name = "job";
    context.node_name = "node";
    context.config = complete(std::move(config));
    model::RunInputs inputs;
    inputs.payload = std::move(payload);
    context.inputs = std::make_shared<model::RunInputs>(std::move(inputs));
    std::vector<std::string> hidden;
    const auto message = read_pubsub_message(context, &hidden);
    return message ? message->request : message.error().message;
  }
  std::string error_of(const Config& config) const {
    const auto plan = descriptor_.check_plan(config);
    return plan ? "" : plan.error().message;
  }
  // The origin, followed by " with a token" if it gets one.
  static std::string endpoint(std::string_view of_job, const Config& variables = {}) {
    const auto chosen = choose_pubsub_endpoint(of_job, [&variables](const char* name) {
      return variables.contains(name) ? variables.at(name) : std::string();
    });
    if (!chosen) return chosen.error().message;
    return chosen->origin + (chosen->kind == PubSubEndpoint::Kind::Trusted ? " with a token" : "");
  }

  net::Loop loop_;
  const Descriptor descriptor_ = pubsub_descriptor(loop_);
};

TEST_F(PubSubTest, reports_the_errors_of_dkron_4_in_its_order) {
  const std::string convert = "convert config to pubsub message: ";
  Config config;
  EXPECT_EQ(error_of(config), "missing project");
  config["project"] = "p";
  EXPECT_EQ(error_of(config), "missing topic");
  config["topic"] = "jobs";
  EXPECT_EQ(error_of(config),
            convert + "at least one of these fields should be set 'attributes, data'");
  config["data"] = "a*b=";
  for (const char* wrong : {"{", "[]", R"({"a":1})"}) {
    config["attributes"] = wrong;
    EXPECT_THAT(error_of(config), testing::StartsWith(convert + "invalid attributes JSON: "));
  }
  config["attributes"] = R"({"a":null})";
  EXPECT_EQ(error_of(config),
            convert + "invalid encoded data: illegal base64 data at input byte 1");
  config.erase("data");
  EXPECT_EQ(error_of(config), "");
}

TEST_F(PubSubTest, checks_the_limits_of_google_when_the_job_is_saved) {
  const auto pair = [](std::size_t name_bytes, std::size_t value_bytes) {
    return "{\"" + std::string(name_bytes, 'n') + "\":\"" + std::string(value_bytes, 'v') + "\"}";
  };
  const std::vector<std::array<std::string, 3>> cases = {
      // The setting, a value that is accepted, and one that is not.
      {"attributes", attributes(100), attributes(101)},
      {"attributes", pair(256, 0), pair(257, 0)},
      {"attributes", pair(1, 0), pair(0, 0)},
      {"attributes", pair(1, 1024), pair(1, 1025)},
      {"attributes", R"({"googclient_a":""})", R"({"Google":""})"},
      {"orderingKey", std::string(1024, 'k'), std::string(1025, 'k')},
      {"topic", "a+b%~", "projects/p/topics/jobs"},
      {"project", "example.com:p", ".."},
      {"endpoint", "localhost:8085", "https://pubsub.googleapis.com/v1"}};
  for (const auto& [key, accepted, refused] : cases) {
    EXPECT_EQ(error_of(complete({{key, accepted}})), "");
    EXPECT_THAT(error_of(complete({{key, refused}})), testing::HasSubstr(key + ": "));
  }
}

TEST_F(PubSubTest, adds_the_run_id_unless_the_job_sets_it_or_leaves_no_room) {
  EXPECT_EQ(request({{"data", "aG\nk="}, {"orderingKey", "k"}}),
            R"({"messages":[{"data":"aGk=","attributes":{"dkron-run-id":"job/0/node"},)"
            R"("orderingKey":"k"}]})");
  EXPECT_THAT(request({{"attributes", R"({"dkron-run-id":"mine"})"}}),
              testing::HasSubstr(R"("attributes":{"dkron-run-id":"mine"})"));
  const Config full = {{"attributes", attributes(100)}};
  EXPECT_THAT(request(full), testing::HasSubstr(attributes(100)));
  EXPECT_THAT(descriptor_.warnings(full), testing::ElementsAre(testing::HasSubstr("no room")));
}

TEST_F(PubSubTest, a_payload_replaces_the_data) {
  EXPECT_THAT(request({}, "go"), testing::HasSubstr(R"("data":"Z28=")"));
  EXPECT_THAT(request({{"data", ""}}, "go"), testing::HasSubstr(R"("data":"Z28=")"));
  EXPECT_THAT(request({}, std::string(7'500'000, 'x')), testing::HasSubstr("larger than 10 MB"));
}

TEST_F(PubSubTest, a_token_goes_to_google_only_over_https) {
  EXPECT_EQ(endpoint(""), "https://pubsub.googleapis.com with a token");
  EXPECT_EQ(endpoint("US-east1-pubsub.googleapis.com:443"),
            "https://us-east1-pubsub.googleapis.com with a token");
  for (const char* other :
       {"http://pubsub.googleapis.com", "https://pubsub.googleapis.com:8443",
        "https://notgoogleapis.com", "https://pubsub.googleapis.com.example.com",
        "https://pubsub.googleapis.com@example.com", "https://example.com/.googleapis.com",
        "https://example.com#.googleapis.com", "https://example.com?.googleapis.com",
        "https://example.com\\.googleapis.com", "https://example.com%2f.googleapis.com"}) {
    EXPECT_THAT(endpoint(other), testing::Not(testing::EndsWith("with a token"))) << other;
  }
  EXPECT_THAT(descriptor_.warnings({{"endpoint", "example.com"}}),
              testing::ElementsAre(testing::HasSubstr("gets no credentials")));
}

TEST_F(PubSubTest, the_environment_of_the_node_can_name_another_endpoint) {
  Config variables = {{kPubSubEndpointVariable, "http://gateway:81/"}};
  EXPECT_EQ(endpoint("", variables), "http://gateway:81 with a token");
  EXPECT_EQ(endpoint("http://gateway:81", variables), "http://gateway:81 with a token");
  EXPECT_EQ(endpoint("http://gateway:82", variables), "http://gateway:82");
  variables["PUBSUB_EMULATOR_HOST"] = "localhost:8085";
  EXPECT_EQ(endpoint("pubsub.googleapis.com", variables), "http://localhost:8085");
  variables["PUBSUB_EMULATOR_HOST"] = "localhost/v1";
  EXPECT_THAT(endpoint("", variables), testing::StartsWith("PUBSUB_EMULATOR_HOST: use"));
}

class PubSubRunTest : public cloud::test::CloudTest {
 protected:
  static constexpr const char* kRoute = "POST /v1/projects/p/topics/jobs:publish";

  std::string error_of_run(const std::string& endpoint) {
    const auto executor = pubsub_descriptor(loop_).make();
    const Config config = {
        {"project", "p"}, {"topic", "jobs"}, {"data", "aGk="}, {"endpoint", endpoint}};
    return TestRun(loop_, *executor, config).wait().error;
  }

  net::Loop loop_;
};

TEST_F(PubSubRunTest, throttling_is_waited_out_for_as_long_as_the_server_asks) {
  on(kRoute, [tries = 0](const net::Request&) mutable {
    net::Response response = says(++tries == 2 ? 200 : 429, R"({"messageIds": ["1"]})");
    response.headers.emplace_back("Retry-After", tries == 1 ? "1" : "3600");
    return response;
  });
  const Duration since = system_clock().steady();
  EXPECT_EQ(error_of_run(url_), "");
  EXPECT_GE(system_clock().steady() - since, seconds(1));
  // This wait is longer than the timeout.
  EXPECT_THAT(error_of_run(url_), testing::HasSubstr(": 429 "));
  EXPECT_EQ(requests().size(), 3U);
}

TEST_F(PubSubRunTest, refusals_garbage_and_broken_connections_fail_the_run) {
  on(kRoute, R"({"error": {"status": "NOT_FOUND", "message": "no topic"}})", 404);
  EXPECT_THAT(error_of_run(url_), testing::EndsWith("404 NOT_FOUND: no topic"));
  on(kRoute, "[");
  EXPECT_THAT(error_of_run(url_), testing::EndsWith("may have been published"));
  const ScriptedPeer closing({ScriptedPeer::Step{"messages", ""}});
  EXPECT_THAT(error_of_run("http://" + closing.address()),
              testing::EndsWith("may have been published"));
  const net::test::ReservedPort absent;
  EXPECT_THAT(error_of_run("http://" + absent.address()), testing::EndsWith("connection refused"));
}

}  // namespace
}  // namespace dkron::executor
