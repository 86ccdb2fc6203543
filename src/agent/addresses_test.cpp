#include "agent/addresses.h"

#include <gtest/gtest.h>

#include "coordination/cluster/server_tags.h"

namespace dkron::agent {
namespace {

config::Config settings() {
  config::Config config;
  config.node_name = "a";
  config.bind_addr = "10.0.0.1:8946";
  config.datacenter = "dc1";
  config.region = "global";
  config.rpc_port = 6868;
  config.server = true;
  return config;
}

TEST(Addresses, a_template_that_finds_nothing_is_an_error) {
  const std::string nothing = "{{ GetInterfaceIP \"nope0\" }}";
  for (std::string config::Config::*setting :
       {&config::Config::bind_addr, &config::Config::http_addr}) {
    for (const char* port : {"", ":22050"}) {
      config::Config config = settings();
      config.*setting = nothing + port;
      const auto addresses = resolve_addresses(config);
      ASSERT_FALSE(addresses);
      EXPECT_NE(
          addresses.error().message.find("nope0\" }}" + std::string(port) + " matches no address"),
          std::string::npos)
          << addresses.error().message;
    }
  }
  EXPECT_TRUE(resolve_addresses(settings()));
}

TEST(Addresses, without_the_address_to_advertise_that_of_bind_addr_is_told) {
  config::Config config = settings();
  config.advertise_addr = "{{ GetInterfaceIP \"nope0\" }}";
  const auto addresses = resolve_addresses(config);
  ASSERT_TRUE(addresses);
  EXPECT_EQ(addresses->gossip.host, "10.0.0.1");
  ASSERT_EQ(addresses->warnings.size(), 1U);
  EXPECT_NE(addresses->warnings[0].find("matches no address"), std::string::npos);
  config.advertise_addr = "{{ Nonsense }}";
  EXPECT_FALSE(resolve_addresses(config));
}

// What a node tells later must find room, so the limit does not depend on what it tells now.
TEST(Addresses, tags_leave_room_for_those_of_the_node_itself) {
  config::Config config = settings();
  auto addresses = resolve_addresses(config);
  ASSERT_TRUE(addresses);
  addresses->rpc_port = config.rpc_port;
  EXPECT_TRUE(check_tags_fit(config, *addresses));
  std::size_t most = 0;
  while (check_tags_fit(config, *addresses)) config.tags["x"] = std::string(++most, 'v');
  EXPECT_GT(most, 150U);
  config.tags["x"].pop_back();
  auto tags = member_tags(config, *addresses);
  for (const auto key : {cluster::kClusterIdTag, cluster::kRecoveryEpochTag, cluster::kLedgerTag}) {
    tags[std::string(key)] = std::to_string(~std::uint64_t{0});
  }
  // A server whose tags are this large advertises one of these states at a time.
  const auto states = {cluster::kDrainingTag, cluster::kStalledTag, cluster::kLeavingTag};
  for (const auto key : states) {
    auto advertised = tags;
    advertised[std::string(key)] = "true";
    advertised[std::string(cluster::kMaxVersionTag)] = std::to_string(state::kMaxClusterVersion);
    EXPECT_LE(gossip::encode_tags(cluster::to_compatible_form(advertised)).size(),
              gossip::kMaxMetaBytes)
        << key;
  }
  // The limit is the same as in the first release.
  tags.erase("bootstrap");
  for (const auto key : states) tags[std::string(key)] = "true";
  EXPECT_EQ(gossip::encode_tags(cluster::to_compatible_form(tags)).size(), gossip::kMaxMetaBytes);
  config.max_running_jobs = 1;
  EXPECT_FALSE(check_tags_fit(config, *addresses));
}

}  // namespace
}  // namespace dkron::agent
