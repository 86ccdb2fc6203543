#include "coordination/cluster/server_tags.h"

#include <gtest/gtest.h>

namespace dkron::cluster {
namespace {

using gossip::Tags;

TEST(ServerTags, earlier_builds_and_their_clients_see_the_names_that_they_know) {
  const Tags own{{"dkron:cluster_id", "7"}, {"dkron:run_journal", "9"}, {"rack", "a"}};
  const Tags released{{"cluster_id", "7"}, {"run_journal", "9"}, {"rack", "a"}};
  EXPECT_EQ(to_compatible_form(own), released);
  Tags both = own;
  both.insert(released.begin(), released.end());
  EXPECT_EQ(reveal_server(released), both);
  EXPECT_EQ(reveal_server(both), both);
}

TEST(ServerTags, a_user_can_have_each_of_the_names_in_both_forms) {
  for (const std::string name :
       {"cluster_id", "recovery_epoch", "run_journal", "leaving", "draining", "stalled"}) {
    EXPECT_TRUE(has_renamed_tag({{name, "5"}}));
    const Tags own{{"dkron:cluster_id", "7"}, {"dkron:run_journal", "9"}, {name, "5"}};
    const Tags compatible = to_compatible_form(own);
    EXPECT_NE(tag_of(compatible, name), "5") << name;
    const Tags read = reveal_server(compatible);
    EXPECT_EQ(read, reveal_server(own)) << name;
    EXPECT_EQ(tag_of(read, name), "5");
    EXPECT_EQ(tag_of(read, "dkron:" + name), tag_of(own, "dkron:" + name));
  }
  EXPECT_FALSE(has_renamed_tag({{"rack", "a"}}));
}

TEST(ServerTags, the_tags_of_a_dkron4_node_are_all_its_users) {
  const Tags tags{{"cluster_id", "prod"}, {"draining", "no"}, {"run_journal", "off"}};
  EXPECT_EQ(reveal_server(tags), tags);
}

}  // namespace
}  // namespace dkron::cluster
