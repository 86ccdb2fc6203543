#include "domain/model/credentials/masks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>

#include "domain/model/credentials/processor_paths.h"

namespace dkron::model {
namespace {

// With "#" for the mask.
std::string shown_to_reader(const std::string& name, const std::string& value) {
  Job job;
  job.executor_config = StringMap{{name, value}};
  const bool has_any = mask_credentials(&job);
  EXPECT_EQ(check_not_masked(job).has_value(), !has_any) << value;
  std::string text = job.executor_config->at(name);
  for (std::size_t at = 0; (at = text.find(kCredentialMask)) != text.npos;)
    text.replace(at, kCredentialMask.size(), "#");
  return text;
}

TEST(Masks, hide_credentials_and_keep_the_rest) {
  const std::array<const char*, 3> cases[] = {
      {"password", "a b", "#"},
      {"registryAuth", "me:pw", "#"},
      {"url", "https://me:p/w@example.com/a?key=1", "https://#@example.com/a?key=#"},
      {"url", "https://example.com/T1/aB3dEfGhIjKlMnOpQrStUvWx", "https://example.com/T1/#"},
      {"brokerAddress", "me:pw@a:9092,b:9092", "#@a:9092,b:9092"},
      {"webhook", "https://chat.example.com/short", "https://chat.example.com/#"},
      {"headers", R"(["Authorization: Bearer a b", "Accept: text/csv"])",
       R"(["Authorization: #", "Accept: text/csv"])"},
      {"headers", R"({"X-Api-Key": "a", "Accept": "b"})", R"({"X-Api-Key": "#", "Accept": "b"})"},
      {"headers", "Authorization:Basic YTpi\nAccept: b", "Authorization:#\nAccept: b"},
      {"env", "TZ=UTC,DB_PASSWORD=a b,c,DB=pg://u:p@db", "TZ=UTC,DB_PASSWORD=#,DB=pg://#@db"},
      {"args", R"(["--token", "a", "b"])", R"(["--token", "#", "b"])"},
      {"template", R"([{"name": "TOKEN", "value": "a"}])", R"([{"name": "TOKEN", "value": "#"}])"},
      {"body", "user=me&password=pw", "user=me&password=#"},
      {"command", "curl -H 'Authorization: Bearer a' -s", "curl -H 'Authorization: #' -s"}};
  for (const auto& [name, value, shown] : cases) EXPECT_EQ(shown_to_reader(name, value), shown);
  for (const auto& [name, value] :
       {std::pair("command", "echo '*** done ***' --token $TOKEN"), std::pair("password", ""),
        std::pair("url", "http://auth:8080/users/getAllUsersOfTheCompany"),
        std::pair("tlsCertificateKeyFile", "/etc/a.pem"), std::pair("routing_key", "orders")})
    EXPECT_EQ(shown_to_reader(name, value), value);
}

TEST(Masks, hide_the_variables_of_a_run_and_the_url_in_its_error) {
  Execution run;
  run.output = "Get \"http://a/b?key=1\": refused\nhttp://a/?its=own";
  run.inputs = std::make_shared<const RunInputs>(
      RunInputs{{{"DAY", "1"}}, {"--password", "pw", "x"}, R"({"token": "t"})"});
  EXPECT_TRUE(check_not_masked(*run.inputs));
  mask_credentials(&run);
  EXPECT_EQ(run.output, "Get \"http://a/b?key=***masked***\": refused\nhttp://a/?its=own");
  EXPECT_EQ(run.inputs->env.at("DAY"), kCredentialMask);
  EXPECT_THAT(run.inputs->args, testing::ElementsAre("--password", "***masked***", "x"));
  EXPECT_EQ(run.inputs->payload, R"({"token": "***masked***"})");
  EXPECT_FALSE(check_not_masked(*run.inputs));
}

TEST(ProcessorPaths, only_the_log_directory_and_the_network_are_open_to_all) {
  const auto is_open = [](const char* processor, const char* setting, const char* value) {
    Job job;
    job.processors[processor][setting] = value;
    return find_privileged_paths(job).empty();
  };
  for (const char* path : {"", "/var/log/dkron", "/var/log/dkron/a..b/"})
    EXPECT_TRUE(is_open("files", "log_dir", path)) << path;
  for (const char* path : {"logs", "/var/log/dkron2", "/var/log/dkron/..", "/var/log/dkron/../a"})
    EXPECT_FALSE(is_open("files", "log_dir", path)) << path;
  EXPECT_TRUE(is_open("syslog", "address", "udp://logs:514"));
  EXPECT_FALSE(is_open("fluent", "address", "unix:///run/other.sock"));
}

}  // namespace
}  // namespace dkron::model
