// Real containers are tested in tests/peers/test_docker.py.
#include <gtest/gtest.h>

#include <boost/json.hpp>

#include "extensions/executor/container_settings.h"
#include "extensions/executor/containers.h"
#include "extensions/executor/docker/docker_image.h"
#include "extensions/executor/docker/docker_log.h"
#include "lib/net/loop.h"

namespace dkron::executor {
namespace {

TEST(Docker, settings_become_the_request) {
  RunContext context;
  context.job_name = "größe";
  context.config = {{"image", "app"},
                    {"command", "echo 'a b'"},
                    {"entrypoint", R"(["env", "-i"])"},
                    {"volumes", "/srv:/data:ro, /scratch"},
                    {"env", "A=1, B=x=y"},
                    {"cpus", "1.5"},
                    {"mem_limit", "1KB"}};
  context.inputs = std::make_shared<model::RunInputs>(model::RunInputs{{}, {"c d"}, {}});
  const DockerIdentity identity = read_docker_identity(context).value();
  EXPECT_EQ(identity.name, "dkron-gr____e-" + attempt_id(context));
  const auto request = boost::json::parse(read_docker_launch(context, identity).value().request);
  const auto text = [&request](const char* pointer) {
    return boost::json::serialize(request.at_pointer(pointer));
  };
  EXPECT_EQ(text("/Cmd"), R"(["echo","a b","c d"])");
  EXPECT_EQ(text("/Entrypoint"), R"(["env","-i"])");
  EXPECT_EQ(text("/Env/1"), R"("B=x=y")");
  EXPECT_EQ(text("/Volumes"), R"({"/scratch":{}})");
  EXPECT_EQ(text("/HostConfig"), R"({"Binds":["/srv:/data:ro"],"Memory":1024,"MemorySwap":1024,)"
                                 R"("NanoCpus":1500000000,"Privileged":false})");
}

TEST(Docker, a_wrong_setting_is_named) {
  net::Loop loop;
  const Descriptor descriptor = docker_descriptor(loop, false);
  const Config wrong = {{"image", "a b"},          {"command", "a | b"},  {"entrypoint", "'"},
                        {"volumes", "data"},       {"env", "A"},          {"pull", "sometimes"},
                        {"registryAuth", "user"},  {"mem_limit", "much"}, {"cpus", "nan"},
                        {"labels", "dkron.job=x"}, {"name", "../x"},      {"kill_grace", "-1s"},
                        {"timeout", "soon"},       {"privileged", "2"},   {"success_codes", "x"}};
  for (const auto& [key, value] : wrong) {
    Config config = {{"image", "app"}};
    config[key] = value;
    const auto checked = descriptor.check_plan(config);
    ASSERT_FALSE(checked) << key;
    EXPECT_TRUE(checked.error().message.starts_with(key)) << checked.error().message;
  }
  EXPECT_TRUE(descriptor.check_plan({{"image", "[::1]:5000/team/app@sha256:0a"}}));
  EXPECT_FALSE(descriptor.check_inputs({{}, {}, "payload"}));
}

TEST(Docker, secrets_are_found_again_in_the_environment) {
  RunContext context;
  context.config = {{"env", "PLAIN=visible,DKRON_SECRET_NAMES=PLAIN"}};
  context.secrets.env = {{"A", "one=1"}, {"B", "two"}};
  EXPECT_EQ(find_secrets(container_environment(context).value()),
            (std::vector<std::string>{"one=1", "two"}));
}

std::string log_frame(char stream, char second, const std::string& output) {
  const std::string rest = std::string("2026-01-01T00:00:0") + second + "Z " + output;
  return std::string{stream,
                     0,
                     0,
                     0,
                     0,
                     0,
                     static_cast<char>(rest.size() / 256),
                     static_cast<char>(rest.size() % 256)} +
         rest;
}

TEST(Docker, a_log_can_be_split_anywhere_and_each_stream_is_masked) {
  const std::string long_line(256, 'c');
  const std::string response =
      log_frame(1, '1', "a very-") + log_frame(2, '1', long_line) + log_frame(1, '2', "secret v");
  for (std::size_t size = 1; size <= response.size(); ++size) {
    DockerLog log({"very-secret"});
    std::string output;
    for (std::size_t at = 0; at < response.size(); at += size)
      output += log.feed(response.substr(at, size)).value();
    ASSERT_EQ(output + log.finish(), "a " + long_line + "*** v") << size;
  }
  EXPECT_FALSE(DockerLog({}).feed("not a log stream"));
}

TEST(Docker, a_log_that_is_read_again_adds_only_new_output) {
  DockerLog log({});
  const std::string kept = log_frame(1, '2', "b") + log_frame(1, '3', "c") + log_frame(1, '3', "c");
  EXPECT_EQ(log.feed(log_frame(1, '1', "a") + kept + "\1").value(), "abcc");
  log.begin_response();  // The engine has rotated the first frame away.
  EXPECT_EQ(log.feed(kept + log_frame(2, '2', "d") + log_frame(1, '3', "e")).value(), "de");
}

TEST(Docker, a_stored_login_goes_only_to_its_registry) {
  const char* config = R"({"auths": {"https://index.docker.io/v1/": {"auth": "YTox"},
                                     "example.com:5000": {"auth": "Yjoy"}, "helper.test": {}}})";
  const auto login = [config](const char* image) {
    return boost::json::serialize(find_registry_login(config, image));
  };
  EXPECT_EQ(login("alpine:3.1"), R"({"username":"a","password":"1"})");
  EXPECT_EQ(login("team/app"), R"({"username":"a","password":"1"})");
  EXPECT_EQ(login("example.com:5000/app"), R"({"username":"b","password":"2"})");
  EXPECT_EQ(login("example.com/app"), "{}");
  EXPECT_EQ(login("helper.test/app"), "{}");
  EXPECT_TRUE(find_registry_login("[", "app").empty());
}

TEST(Docker, an_unsupported_engine_address_is_an_error) {
  EXPECT_FALSE(DockerEngine::locate([](const char*) { return "ssh://host"; }));
}

}  // namespace
}  // namespace dkron::executor
