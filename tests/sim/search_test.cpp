#include "search.h"

#include <gtest/gtest.h>

namespace dkron::sim {
namespace {

// Stands in for dkron_sim, and ends in another way for each seed.
constexpr const char* kFakeSimulator = R"(sh -c 'case $0 in
  --seed=1) echo "FAILED with seed 1: a run is lost: job3" >&2; exit 1;;
  --seed=2) echo "FAILED with seed 2: job7 waits 1m5s at 2027-01-15T08:00:00Z: entry 17"; exit 1;;
  --seed=3) echo "seed 3 passes";;
  --seed=4) echo "seed 4 FAILED with seed 4: job12 waits 7s at 2027-01-15T09:30:00Z"; exit 1;;
  --seed=5) kill -KILL $$;;
  --seed=6) echo "dkron: broken invariant: slots > 0 at pool.cpp:12" >&2; kill -TERM $$;;
esac')";

TEST(Search, continues_after_failures_and_groups_them_by_message) {
  Search search(kFakeSimulator);
  search.run(1, "--owed");
  search.run(2, "--sites");
  search.run(3, "--sites");
  search.run(4, "--regions");
  EXPECT_TRUE(search.has_failures());
  EXPECT_EQ(search.report(),
            "2 failed: N waits N at N\n"
            "  dkron_sim --seed=2 --sites\n"
            "  dkron_sim --seed=4 --regions\n"
            "1 failed: a run is lost\n"
            "  dkron_sim --seed=1 --owed\n"
            "3 of 4 simulations failed\n");
}

TEST(Search, continues_after_a_crash_and_after_a_failed_assertion) {
  Search search(kFakeSimulator);
  search.run(5, "--owed");
  search.run(6, "--owed");
  search.run(3, "--owed");
  EXPECT_EQ(search.report(),
            "1 failed: broken invariant: slots > 0 at pool.cpp:12\n"
            "  dkron_sim --seed=6 --owed\n"
            "1 failed: ended by the signal KILL\n"
            "  dkron_sim --seed=5 --owed\n"
            "2 of 3 simulations failed\n");
}

TEST(Search, has_no_failures_if_all_simulations_pass) {
  Search search(kFakeSimulator);
  search.run(3, "--owed");
  EXPECT_FALSE(search.has_failures());
  EXPECT_EQ(search.report(), "0 of 1 simulations failed\n");
}

TEST(Search, names_and_places_do_not_split_a_group) {
  EXPECT_EQ(normalize_failure("incident job/export is never resolved"),
            "incident job/NAME is never resolved");
  EXPECT_EQ(normalize_failure("after entry 12: job4 counts 3 runs: rows"), "N counts N runs");
}

}  // namespace
}  // namespace dkron::sim
