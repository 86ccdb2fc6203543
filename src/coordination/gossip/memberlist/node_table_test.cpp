#include "coordination/gossip/memberlist/node_table.h"

#include <gtest/gtest.h>

namespace dkron::gossip {
namespace {

TEST(NodeTable, the_only_one_that_is_wanted_is_always_picked) {
  SeededRandom random(1);
  NodeTable table(random);
  const auto is_first = [](const Node& node) { return node.record.name == "1"; };
  for (int size = 1; size <= 20; ++size) {
    NodeRecord record;
    record.name = std::to_string(size);
    table.add(record, Duration(0));
    for (int round = 0; round < 200; ++round) {
      ASSERT_EQ(table.pick(1, is_first).size(), 1U) << size;
      ASSERT_EQ(table.pick(3, is_first).size(), 1U) << size;
    }
  }
}

}  // namespace
}  // namespace dkron::gossip
