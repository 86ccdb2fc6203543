#include "extensions/executor/blocking.h"

#include <atomic>
#include <semaphore>

#include "extensions/executor/blocking_test_support.h"

namespace dkron::executor {
namespace {

struct FakePeer {
  std::atomic<int> opened{0};
  std::atomic<int> performed{0};
  std::atomic<bool> responds{true};
  std::counting_semaphore<> hangs{0};
  std::counting_semaphore<> resumes{0};
  std::counting_semaphore<> closes{0};
};

class FakeConnection final : public BlockingConnection {
 public:
  explicit FakeConnection(std::shared_ptr<FakePeer> peer) : peer_(std::move(peer)) {
    ++peer_->opened;
  }
  ~FakeConnection() override { peer_->closes.release(); }
  bool is_open() override { return true; }
  bool responds(milliseconds) override { return peer_->responds; }

 private:
  std::shared_ptr<FakePeer> peer_;
};

class BlockingTest : public testing::Test {
 protected:
  void make(const BlockingLimits& limits) {
    const auto plan = [peer = peer_](const RunContext& context) -> Result<BlockingWork> {
      const Config& config = context.config;
      BlockingWork work{config.at("to"), config.contains("soon") ? milliseconds(1) : hours(1)};
      work.connect = [peer](BlockingCall&) { return std::make_unique<FakeConnection>(peer); };
      work.perform = [peer, config](BlockingCall& call, BlockingConnection&) -> Result<void> {
        ++peer->performed;
        if (config.at("to") == "hanging") {
          peer->hangs.release();
          peer->resumes.acquire();
        }
        call.write("a hun");
        call.write("ter2 b");
        return config.contains("fail") ? invalid("no hunter2") : Result<void>();
      };
      return work;
    };
    executor_ = make_blocking_executor(loop_, "fake", plan, limits);
  }
  RunResult run(const Config& config) { return TestRun(loop_, *executor_, config).wait(); }

  net::Loop loop_;
  std::shared_ptr<FakePeer> peer_ = std::make_shared<FakePeer>();
  std::unique_ptr<Executor> executor_;
};

TEST_F(BlockingTest, a_hanging_destination_holds_up_neither_others_nor_the_end_of_its_runs) {
  make({.threads_per_destination = 1, .waiting_per_destination = 1});
  TestRun stuck(loop_, *executor_, {{"to", "hanging"}});
  peer_->hangs.acquire();
  const RunResult waiting = run({{"to", "hanging"}, {"soon", ""}});
  EXPECT_TRUE(waiting.timed_out);
  EXPECT_EQ(waiting.error,
            "fake: timed out after 1ms while waiting for earlier runs to the same server");
  EXPECT_EQ(run({{"to", "hanging"}}).error,
            "fake: too many runs on this node are waiting for this server");
  EXPECT_TRUE(run({{"to", "healthy"}}).success);
  stuck.cancel();
  EXPECT_EQ(stuck.wait().error, "canceled: by a test");
  executor_.reset();  // The thread is still stuck.
  peer_->resumes.release();
  peer_->closes.acquire();
  peer_->closes.acquire();
  EXPECT_EQ(stuck.output(), "");
  EXPECT_EQ(peer_->performed, 2);
}

TEST_F(BlockingTest, reuses_a_connection_until_it_is_stale_or_the_pool_is_full) {
  make({.idle_connections = 1, .probe_after = Duration(0)});
  run({{"to", "a"}});
  run({{"to", "a"}});
  EXPECT_EQ(peer_->opened, 1);
  run({{"to", "b"}});
  run({{"to", "a"}});
  EXPECT_EQ(peer_->opened, 3);
  peer_->responds = false;
  EXPECT_TRUE(run({{"to", "a"}}).success);
  EXPECT_EQ(peer_->opened, 4);
  EXPECT_EQ(peer_->performed, 5);
}

TEST_F(BlockingTest, closes_an_idle_connection) {
  make({.idle_time = milliseconds(3)});
  EXPECT_TRUE(run({{"to", "a"}}).success);
  const std::jthread watcher([this] {
    EXPECT_TRUE(peer_->closes.try_acquire_for(seconds(30)));
    loop_.post([this] { loop_.stop(); });
  });
  loop_.run();
}

TEST_F(BlockingTest, masks_secrets_in_the_output_and_the_error) {
  make({});
  TestRun failing(loop_, *executor_, {{"to", "a"}, {"fail", ""}}, {{}, {{"password", "hunter2"}}});
  EXPECT_EQ(failing.wait().error, "no ***");
  EXPECT_EQ(failing.output(), "a *** b");
}

}  // namespace
}  // namespace dkron::executor
