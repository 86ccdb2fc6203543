#include "core/runner/admission.h"

#include <gmock/gmock.h>

#include "core/runner/test_support.h"

namespace dkron::runner {
namespace {

using testing::ElementsAre;

constexpr std::size_t kHalf = Admission::kPlaces / 2;

Admission::Targets on(std::initializer_list<std::string> nodes) {
  Admission::Targets targets;
  for (const std::string& node : nodes) targets.push_back({node});
  return targets;
}

class AdmissionTest : public testing::Test {
 protected:
  bool admit(const std::string& node) {
    if (admission_.obstacle(on({node}), false)) return false;
    admission_.reserve(on({node}));
    return true;
  }
  std::size_t fill(const std::string& node) {
    std::size_t count = 0;
    while (admit(node)) ++count;
    return count;
  }

  testing_support::RecordingNodes nodes_;
  Admission admission_{nodes_};
};

TEST_F(AdmissionTest, one_node_gets_half_of_the_places_with_those_that_are_proposed) {
  nodes_.backlogs["a"] = {.waiting = kHalf - 96, .unrecorded = kHalf - 96};
  EXPECT_EQ(fill("a"), 96U);
  admission_.unreserve(on({"a"}));
  EXPECT_EQ(fill("a"), 1U);
  nodes_.backlogs["b"] = {.waiting = kHalf / 2 - 10, .unrecorded = kHalf / 2 - 10};
  EXPECT_EQ(fill("b"), 10U);
}

TEST_F(AdmissionTest, few_runs_of_a_node_are_between_their_launch_and_their_start) {
  nodes_.backlogs["a"] = {.waiting = 600, .unrecorded = 500};
  EXPECT_EQ(fill("a"), Admission::kUnstartedPerNode - 100);
  EXPECT_EQ(fill("b"), Admission::kUnstartedPerNode);
}

TEST_F(AdmissionTest, a_hundred_nodes_that_begin_nothing_leave_room_and_keep_the_bound) {
  std::size_t taken = 0;
  for (int round = 0; round < 200; ++round) {
    for (int node = 0; node < 100; ++node) taken += admit(std::to_string(node)) ? 1U : 0U;
  }
  const std::size_t left = fill("healthy");
  EXPECT_GE(left, 40U);
  EXPECT_LE(taken + left, Admission::kPlaces);
}

TEST_F(AdmissionTest, a_run_on_several_nodes_waits_for_a_slow_one_but_not_for_an_unresponsive_one) {
  nodes_.backlogs["b"].waiting = kHalf;
  EXPECT_EQ(admission_.obstacle(on({"a", "b"}), false), "b");
  nodes_.backlogs["b"].is_unresponsive = true;
  EXPECT_EQ(admission_.obstacle(on({"a", "b"}), false), std::nullopt);
  EXPECT_EQ(admission_.obstacle(on({"b"}), false), "b");
}

TEST_F(AdmissionTest, room_goes_to_those_who_waited_longest) {
  nodes_.backlogs["a"].waiting = Admission::kUnstartedPerNode;
  admission_.hold("a", 3, 5, 1);
  admission_.hold("a", 1, 7, 1);
  admission_.hold("a", 2, 3, 1);
  EXPECT_THAT(admission_.release(), ElementsAre());
  nodes_.backlogs["a"].waiting -= 2;
  EXPECT_EQ(admission_.obstacle(on({"a"}), false), "a");
  EXPECT_THAT(admission_.release(), ElementsAre(7, 3));
  EXPECT_EQ(admission_.obstacle(on({"a"}), true), std::nullopt);
  EXPECT_EQ(admission_.held(), 1U);
}

TEST_F(AdmissionTest, a_job_is_released_with_a_place_for_each_of_its_targets) {
  for (std::uint64_t job = 1; job <= 100; ++job)
    admission_.hold("a", job, job, Admission::kPlaces / 4);
  EXPECT_THAT(admission_.release(), ElementsAre(1, 2, 3, 4));
}

TEST_F(AdmissionTest, the_name_of_its_node_gives_no_job_a_lead) {
  for (std::uint64_t job = 1; job <= 5; ++job)
    admission_.hold(job % 2 == 0 ? "a" : "b", job, job, Admission::kPlaces / 2);
  EXPECT_THAT(admission_.release(), ElementsAre(1, 2));
  EXPECT_THAT(admission_.release_all(), ElementsAre(3, 4, 5));
}

}  // namespace
}  // namespace dkron::runner
