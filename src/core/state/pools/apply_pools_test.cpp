#include "core/state/features.h"
#include "core/state/pools/pools.h"
#include "core/state/test_support.h"

namespace dkron::state {
namespace {

class PoolPause : public testing::Test {
 protected:
  PoolPause() {
    bench_.raise_version(kPoolPauseVersion - 1);
    limits_.set_name("db");
    save(limits_);
  }
  void save(const store::Pool& pool) {
    EXPECT_EQ(bench_.apply(Kind::SetPool, pool).code, ErrorCode::Ok);
  }
  raft::Outcome set_paused(bool is_paused, std::int64_t second, const std::string& name = "db") {
    bench_.raise_version(kPoolPauseVersion);
    store::PausePoolCommand command;
    command.set_name(name);
    command.set_paused(is_paused);
    command.set_by("ann");
    command.mutable_now()->set_seconds(second);
    return bench_.apply(Kind::PausePool, command);
  }
  store::Pool stored() const {
    return bench_.row<store::Pool>(pool_key("db")).value_or(store::Pool());
  }

  testing_support::Bench bench_;
  store::Pool limits_;
};

TEST_F(PoolPause, records_who_paused_and_when_it_was_resumed) {
  set_paused(true, 10);
  EXPECT_EQ(bench_.changes_of<PoolChanged>().at(0).pool.pause().by(), "ann");
  EXPECT_EQ(stored().pause().since().seconds(), 10);
  set_paused(false, 20);
  EXPECT_FALSE(bench_.changes_of<PoolChanged>().at(0).pool.has_pause());
  EXPECT_EQ(stored().resumed_at().seconds(), 20);
  EXPECT_EQ(set_paused(true, 30, "other").code, ErrorCode::NotFound);
}

TEST_F(PoolPause, repeating_a_request_changes_nothing) {
  EXPECT_EQ(set_paused(false, 5).payload, "");
  EXPECT_FALSE(stored().has_resumed_at());
  EXPECT_NE(set_paused(true, 10).payload, "");
  EXPECT_EQ(set_paused(true, 20).payload, "");
  EXPECT_TRUE(bench_.changes.empty());
  EXPECT_EQ(stored().pause().since().seconds(), 10);
}

TEST_F(PoolPause, saving_the_limits_keeps_the_pause_and_the_resume) {
  set_paused(true, 10);
  set_paused(false, 20);
  set_paused(true, 30);
  limits_.set_max_running(3);
  save(limits_);
  EXPECT_EQ(stored().max_running(), 3U);
  EXPECT_EQ(stored().pause().since().seconds(), 30);
  EXPECT_EQ(stored().resumed_at().seconds(), 20);
}

TEST_F(PoolPause, a_copy_brings_its_pause_and_ends_only_an_older_one) {
  set_paused(true, 10);
  const store::Pool paused = stored();
  set_paused(false, 20);
  const store::Pool resumed = stored();
  save(paused);
  EXPECT_TRUE(stored().has_pause());
  save(resumed);
  EXPECT_FALSE(stored().has_pause());
  set_paused(true, 30);
  save(resumed);
  EXPECT_TRUE(stored().has_pause());
}

TEST_F(PoolPause, an_earlier_cluster_version_stores_no_pause) {
  limits_.mutable_pause()->set_by("ann");
  limits_.mutable_resumed_at()->set_seconds(5);
  save(limits_);
  EXPECT_FALSE(stored().has_pause() || stored().has_resumed_at());
}

}  // namespace
}  // namespace dkron::state
