#include "extensions/plugin/handshake.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <utility>
#include <vector>

namespace dkron::plugin {
namespace {

TEST(PluginHandshake, gives_the_endpoint) {
  EXPECT_EQ(parse_handshake("1|1|unix|/tmp/p1|grpc|\r", Kind::Executor).value().address, "/tmp/p1");
  EXPECT_EQ(parse_handshake("1|1|unix|/tmp/p2", Kind::Processor).value().address, "/tmp/p2");
  const Endpoint tcp =
      parse_handshake("1|1|tcp|127.0.0.1:10000|grpc||true", Kind::Executor).value();
  EXPECT_EQ(tcp.address, "127.0.0.1");
  EXPECT_EQ(tcp.port, 10000);
}

TEST(PluginHandshake, says_what_is_wrong) {
  const std::vector<std::pair<std::string, std::string>> cases{
      {"", "not a plugin handshake"},
      {"hello|world", "not a plugin handshake: \"hello|world\""},
      {"2|1|unix|/p|grpc", "go-plugin version \"2\""},
      {"1|3|unix|/p|grpc", "API version \"3\""},
      {"1|1|unix|/p", "\"netrpc\", but executor plugins must use grpc"},
      {"1|1|unix||grpc", "neither"},
      {"1|1|udp|127.0.0.1:1|grpc", "neither"},
      {"1|1|tcp|192.0.2.1:1|grpc", "neither"},
      {"1|1|tcp|127.0.0.1:65536|grpc", "neither"},
      {"1|1|unix|/p|grpc|" + std::string(51, 'A'), "TLS"}};
  for (const auto& [line, problem] : cases) {
    const auto endpoint = parse_handshake(line, Kind::Executor);
    ASSERT_FALSE(endpoint) << line;
    EXPECT_THAT(endpoint.error().message, testing::HasSubstr(problem));
  }
}

}  // namespace
}  // namespace dkron::plugin
