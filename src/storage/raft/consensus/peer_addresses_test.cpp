#include "storage/raft/consensus/peer_addresses.h"

#include <gtest/gtest.h>

#include <atomic>
#include <map>
#include <mutex>
#include <string>
#include <utility>

#include "storage/raft/test_cluster.h"

namespace dkron::raft {
namespace {

TEST(PeerAddresses, the_latest_news_about_a_server_decides) {
  PeerAddresses addresses;
  EXPECT_EQ(addresses.find_announced(2, "old"), nullptr);
  addresses.on_message(2, "moved");
  addresses.on_message(3, "other");
  EXPECT_STREQ(addresses.find_announced(2, "old"), "moved");
  EXPECT_STREQ(addresses.find_announced(3, "old"), "other");
  EXPECT_EQ(addresses.find_announced(2, "moved again"), nullptr);
  EXPECT_STREQ(addresses.find_announced(3, nullptr), "other");
}

TEST(PeerAddresses, servers_that_have_moved_keep_their_connections_through_transfers) {
  std::mutex mutex;
  std::map<std::string, std::uint16_t> ports;
  std::atomic<int> dials{0};
  testing::Cluster cluster(2);
  const auto publish = [&](std::size_t i) {
    const std::lock_guard lock(mutex);
    ports[cluster.node(i).options.node_name] = cluster.acceptor(i).port();
  };
  for (std::size_t i = 0; i < 2; ++i) {
    publish(i);
    cluster.node(i).options.multiplier = 2;
    cluster.node(i).options.dial = [&](const Server& server, const auto& done) {
      ++dials;
      const std::lock_guard lock(mutex);
      UniqueFd fd = testing::connect_to_port(ports[server.node_name]);
      if (!fd.is_open()) return done(fail(ErrorCode::Unavailable, "refused"));
      done(std::move(fd));
    };
  }
  ASSERT_TRUE(cluster.form());
  for (std::size_t i = 0; i < 2; ++i) cluster.stop(i);
  for (std::size_t i = 0; i < 2; ++i) {
    cluster.move(i);
    publish(i);
    ASSERT_TRUE(cluster.start(i));
  }
  int settled_dials = 0;
  for (std::size_t round = 1; round <= 4; ++round) {
    const auto leader = cluster.wait_for_leader();
    ASSERT_TRUE(leader);
    ASSERT_TRUE(cluster.node(*leader).propose("value"));
    ASSERT_TRUE(cluster.wait_for_values(1 - *leader, round));
    if (round == 1) settled_dials = dials;
    const auto moved = cluster.transfer(*leader, "server" + std::to_string(1 - *leader));
    ASSERT_TRUE(moved) << testing::why(moved);
  }
  EXPECT_EQ(dials, settled_dials);
}

}  // namespace
}  // namespace dkron::raft
