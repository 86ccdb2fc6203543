#include "core/state/cluster/regions.h"
#include "core/state/test_support.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

// Each region has one server, with the region's name.
class RegionRules : public testing::Test {
 protected:
  RegionRules() { update("east", false); }
  void update(const std::string& leader, bool completes,
              const std::vector<std::string>& names = {"east", "west", "north"}) {
    store::UpdateRegionsCommand command;
    command.set_leader_region(leader);
    command.set_completes_switch(completes);
    for (const std::string& name : names) {
      store::Regions::Server& server = *command.add_servers();
      server.set_name(name);
      server.set_region(name);
    }
    EXPECT_EQ(bench_.apply(Kind::UpdateRegions, command).code, ErrorCode::Ok);
  }
  ErrorCode switch_to(const std::string& region) {
    store::Regions::Switch command;
    command.set_to(region);
    return bench_.apply(Kind::SwitchRegion, command).code;
  }
  // Returns whether the scheduler has recorded a takeover.
  bool recover_from(const std::string& server) {
    store::RecordRecoveryCommand command;
    command.mutable_recovery()->set_node(server);
    model::set_time(command.mutable_recovery()->mutable_at(),
                    testing_support::at(testing_support::kStart));
    bench_.apply(Kind::RecordRecovery, command);
    return read_message<store::SchedulerState>(bench_.store.reader(), store::keys::kScheduler)
        .value()
        .has_takeover_at();
  }
  std::string stored() {
    const store::Regions regions = read_regions(bench_.store.reader()).value();
    return regions.active() +
           (regions.has_unfinished_switch() ? " to " + regions.unfinished_switch().to() : "");
  }
  testing_support::Bench bench_;
};

TEST_F(RegionRules, only_a_leader_of_the_new_region_completes_a_switch) {
  EXPECT_EQ(switch_to("south"), ErrorCode::NotFound);
  EXPECT_EQ(switch_to("east"), ErrorCode::Ok);
  EXPECT_EQ(stored(), "east");
  EXPECT_EQ(switch_to("west"), ErrorCode::Ok);
  EXPECT_EQ(switch_to("west"), ErrorCode::Ok);
  EXPECT_EQ(switch_to("north"), ErrorCode::Conflict);
  update("east", true);
  update("west", false);
  EXPECT_EQ(stored(), "east to west");
  update("west", true);
  EXPECT_EQ(stored(), "west");
}

TEST_F(RegionRules, a_reversal_overrides_a_completion_that_was_already_proposed) {
  switch_to("west");
  switch_to("east");
  update("west", true);
  EXPECT_EQ(stored(), "east to east");
  update("east", true);
  EXPECT_EQ(stored(), "east");
}

TEST_F(RegionRules, a_switch_is_reversed_when_its_region_has_no_servers_left) {
  switch_to("west");
  update("east", false, {"east"});
  EXPECT_EQ(stored(), "east to east");
}

TEST_F(RegionRules, only_a_recovery_from_a_standby_is_a_takeover) {
  EXPECT_FALSE(recover_from("east"));
  update("east", false);  // The standbys rejoin.
  EXPECT_TRUE(recover_from("west"));
  EXPECT_EQ(stored(), "west");
}

TEST_F(RegionRules, any_recovery_during_a_switch_is_a_takeover) {
  switch_to("west");
  EXPECT_TRUE(recover_from("east"));
  EXPECT_EQ(stored(), "east");
}

}  // namespace
}  // namespace dkron::state
