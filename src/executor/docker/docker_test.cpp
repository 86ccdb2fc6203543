// Real containers are tested in tests/peers/test_docker.py.
#include <gtest/gtest.h>

#include <boost/json.hpp>

#include "executor/container_settings.h"
#include "executor/containers.h"
#include "executor/docker/docker_image.h"
#include "net/loop.h"

namespace dkron::executor {
namespace {

TEST(Docker, settings_become_the_request) {
  RunContext context;
  context.job_name = "größe";
  context.config = {
      {"image", "app"},      {"command", "echo 'a b'"}, {"volumes", "/srv:/data:ro, /scratch"},
      {"env", "A=1, B=x=y"}, {"cpus", "1.5"},           {"mem_limit", "1KB"}};
  context.inputs = std::make_shared<model::RunInputs>(model::RunInputs{{}, {"c d"}, {}});
  const DockerIdentity identity = read_docker_identity(context).value();
  EXPECT_EQ(identity.name, "dkron-gr____e-" + attempt_id(context));
  const auto request = boost::json::parse(read_docker_launch(context, identity).value().request);
  const auto text = [&request](const char* pointer) {
    return boost::json::serialize(request.at_pointer(pointer));
  };
  EXPECT_EQ(text("/Cmd"), R"(["echo","a b","c d"])");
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

TEST(Docker, log_frames_can_be_split_anywhere) {
  const std::string stream =
      std::string("\1\0\0\0\0\0\0\2ab\2\0\0\0\0\0\0\0\2\0\0\0\0\0\1\0", 26) + std::string(256, 'c');
  for (std::size_t size = 1; size <= stream.size(); ++size) {
    DockerLogFrames frames;
    std::string output;
    for (std::size_t at = 0; at < stream.size(); at += size)
      frames.feed(stream.substr(at, size), [&output](std::string_view part) { output += part; });
    ASSERT_EQ(output, "ab" + std::string(256, 'c')) << size;
  }
}

TEST(Docker, a_stored_login_goes_only_to_its_registry) {
  const char* config = R"({"auths": {"https://index.docker.io/v1/": {"auth": "YTox"},
                                     "example.com:5000": {"auth": "Yjoy"}, "helper.test": {}}})";
  EXPECT_EQ(find_registry_login(config, "alpine:3.1"), "a:1");
  EXPECT_EQ(find_registry_login(config, "team/app"), "a:1");
  EXPECT_EQ(find_registry_login(config, "example.com:5000/app"), "b:2");
  EXPECT_EQ(find_registry_login(config, "example.com/app"), "");
  EXPECT_EQ(find_registry_login(config, "helper.test/app"), "");
  EXPECT_EQ(find_registry_login("[", "app"), "");
}

TEST(Docker, an_unsupported_engine_address_is_an_error) {
  EXPECT_FALSE(DockerEngine::locate([](const char*) { return "ssh://host"; }));
}

}  // namespace
}  // namespace dkron::executor
