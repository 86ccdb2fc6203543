// Queries that must reach every live member, while half of the members have just failed.
#include <gtest/gtest.h>

#include <optional>
#include <set>
#include <string>

#include "coordination/gossip/test_cluster.h"
#include "lib/base/text/base64.h"

namespace dkron::gossip {
namespace {

// Gossip alone misses the other survivor with one query in three.
class HalfFailedCluster : public ::testing::TestWithParam<std::uint64_t> {
 protected:
  void SetUp() override {
    cluster_.set_keys({std::string(16, 'o')});
    cluster_.set_adjust([](Serf::Options& options) { options.profile = *find_profile("local"); });
    cluster_.form({"a", "b", "c", "d"});
    cluster_.crash("c");
    cluster_.crash("d");
    const auto have_failed = [this] {
      return cluster_.all_see("c", MemberStatus::Failed) &&
             cluster_.all_see("d", MemberStatus::Failed);
    };
    ASSERT_TRUE(cluster_.run_until(have_failed, minutes(1)));
  }

  TestCluster cluster_{test_seed() + GetParam()};
};

INSTANTIATE_TEST_SUITE_P(Seeds, HalfFailedCluster, ::testing::Range<std::uint64_t>(0, 20));

TEST_P(HalfFailedCluster, a_key_change_reaches_the_other_survivor_with_its_first_query) {
  const std::string key(32, 'n');
  for (const KeyAction action : {KeyAction::Install, KeyAction::Use, KeyAction::List}) {
    const std::uint64_t queries = cluster_["a"]->counters().queries;
    std::optional<KeyReport> report;
    ASSERT_TRUE(cluster_["a"]->manage_keys(action, encode_base64(key),
                                           [&report](const KeyReport& all) { report = all; }));
    ASSERT_TRUE(cluster_.run_until([&report] { return report.has_value(); }, minutes(1)));
    EXPECT_EQ(report->responses, 2U) << query_name(action);
    EXPECT_EQ(cluster_["a"]->counters().queries, queries + 1) << query_name(action);
  }
  EXPECT_EQ(cluster_["b"].keyring()->keys().front(), key);
}

TEST_P(HalfFailedCluster, a_ping_finds_the_other_survivor) {
  std::set<std::string> acks;
  QueryOptions options;
  options.timeout = seconds(1);
  options.wants_ack = true;
  QueryHandlers handlers;
  handlers.on_ack = [&acks](const std::string& from) { acks.insert(from); };
  ASSERT_TRUE(cluster_["a"]->send_query("_serf_ping", "", options, handlers));
  cluster_.run(options.timeout);
  EXPECT_EQ(acks, (std::set<std::string>{"a", "b"}));
}

}  // namespace
}  // namespace dkron::gossip
