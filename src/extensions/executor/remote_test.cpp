#include "extensions/executor/remote.h"
#include "lib/base/clock.h"

#include <atomic>
#include <semaphore>

#include "extensions/executor/blocking_test_support.h"

namespace dkron::executor {
namespace {

struct FakeService {
  std::atomic<int> launches{0};
  std::atomic<int> stops{0};
  std::atomic<int> removals{0};
  std::atomic<int> throttled_follows{0};
  std::atomic<bool> throttles_launch{false};
  std::atomic<bool> is_reachable{true};
  std::atomic<bool> is_running{true};
  std::counting_semaphore<> is_followed{0};
  std::counting_semaphore<> is_forgotten{0};
};

class FakeRemoteWork final : public RemoteWork {
 public:
  explicit FakeRemoteWork(std::shared_ptr<FakeService> service) : service_(std::move(service)) {}
  ~FakeRemoteWork() override { service_->is_forgotten.release(); }

  Result<std::string> launch(RemoteCall& call) override {
    if (service_->throttles_launch) {
      cloud::Backoff backoff;
      backoff.obey({{"Retry-After", "7200"}});
      const Error error{ErrorCode::RateLimited, "slow down"};
      if (!call.wait_out(backoff, error)) return fail(error);
    }
    ++service_->launches;
    return "token";
  }
  Result<std::optional<RemoteExit>> follow(RemoteCall& call) override {
    if (!service_->is_reachable) return fail(ErrorCode::Unavailable, "no route");
    if (service_->throttled_follows-- > 0) return fail(ErrorCode::RateLimited, "slow down");
    call.begin_output({"password"});
    if (service_->is_running) {
      call.write("a longer first copy");
      service_->is_followed.release();
      call.pause(hours(1));
      return std::nullopt;
    }
    call.write("the password");
    call.end_output();
    return RemoteExit{.code = service_->stops > 0 ? 143 : 0, .was_stopped = service_->stops > 0};
  }
  Result<void> stop(RemoteCall&) override {
    if (!service_->is_reachable) return fail(ErrorCode::Unavailable, "no route");
    if (service_->is_running.exchange(false)) ++service_->stops;
    return {};
  }
  Result<void> clean_up(RemoteCall&) override {
    ++service_->removals;
    return {};
  }

 private:
  std::shared_ptr<FakeService> service_;
};

class RemoteTest : public testing::Test {
 protected:
  void make(Duration timeout, Duration stop_limit = hours(1), Duration retry_limit = hours(1)) {
    const auto plan = [=, service = service_](const RunContext&, const Handle*) {
      return RemotePlan{std::make_unique<FakeRemoteWork>(service),
                        {timeout, stop_limit, CodeSet::parse("0", false).value()}};
    };
    executor_ = make_remote_executor(loop_, {"fake", "task", plan, nullptr, 1, retry_limit});
  }

  // As after a restart, a day after the run started.
  RunResult adopt() {
    const testing_support::TemporaryDirectory directory;
    RunContext context;
    context.spool_path = directory.path() / "output";
    context.started_at = system_clock().wall() - hours(24);
    std::optional<RunResult> result;
    const auto run = executor_->adopt(context, {}, {nullptr, [&](RunResult ended) {
                                                      result = std::move(ended);
                                                      loop_.stop();
                                                    }});
    testing_support::run_until(loop_, [&result] { return result.has_value(); });
    return result.value_or(RunResult{});
  }

  net::Loop loop_;
  std::shared_ptr<FakeService> service_ = std::make_shared<FakeService>();
  std::unique_ptr<Executor> executor_;
};

TEST_F(RemoteTest, cancellation_stops_the_work_and_removes_it_after_the_result_is_recorded) {
  make(Duration(0));
  {
    TestRun run(loop_, *executor_, {});
    service_->is_followed.acquire();
    run.cancel();
    const RunResult result = run.wait();
    EXPECT_EQ(result.error, "canceled: by a test");
    EXPECT_EQ(result.exit_code, 143);
    EXPECT_EQ(run.output(), "the ***");
    EXPECT_EQ(service_->removals, 0);
  }
  service_->is_forgotten.acquire();
  EXPECT_EQ(service_->removals, 1);
}

TEST_F(RemoteTest, a_shutdown_leaves_the_work_running) {
  make(Duration(0));
  {
    const TestRun run(loop_, *executor_, {});
    service_->is_followed.acquire();
  }
  service_->is_forgotten.acquire();
  EXPECT_EQ(service_->stops + service_->removals, 0);
}

TEST_F(RemoteTest, a_stop_that_is_not_confirmed_makes_the_run_lost) {
  make(Duration(0), milliseconds(1));
  TestRun run(loop_, *executor_, {});
  service_->is_followed.acquire();
  service_->is_reachable = false;
  run.cancel();
  const RunResult result = run.wait();
  EXPECT_TRUE(result.lost);
  EXPECT_TRUE(result.error.starts_with("canceled: by a test: ")) << result.error;
}

TEST_F(RemoteTest, a_service_that_stays_unreachable_makes_the_run_lost) {
  make(Duration(0), hours(1), milliseconds(1));
  service_->is_reachable = false;
  const RunResult result = TestRun(loop_, *executor_, {}).wait();
  EXPECT_TRUE(result.lost);
  EXPECT_EQ(result.error, "fake: no route; the task may still be running");
}

TEST_F(RemoteTest, a_service_that_throttles_is_not_unreachable) {
  make(Duration(0), hours(1), milliseconds(1));
  service_->throttled_follows = 2;
  service_->is_running = false;
  EXPECT_TRUE(TestRun(loop_, *executor_, {}).wait().success);
}

TEST_F(RemoteTest, throttling_is_waited_out_until_the_timeout_or_else_for_an_hour) {
  service_->throttles_launch = true;
  make(milliseconds(1));
  EXPECT_EQ(TestRun(loop_, *executor_, {}).wait().error,
            "fake: timed out after 1ms before the task started; it was throttled: slow down");
  make(Duration(0));
  EXPECT_EQ(TestRun(loop_, *executor_, {}).wait().error, "fake: slow down");
}

TEST_F(RemoteTest, the_timeout_includes_the_time_before_a_restart) {
  make(hours(23));
  const RunResult result = adopt();
  EXPECT_TRUE(result.timed_out);
  EXPECT_EQ(result.error, "fake: timed out after 23h0m0s");
  EXPECT_EQ(service_->launches, 0);
}

TEST_F(RemoteTest, work_that_ended_while_the_node_was_down_keeps_its_result) {
  make(hours(23));
  service_->is_running = false;
  EXPECT_TRUE(adopt().success);
}

TEST_F(RemoteTest, runs_beyond_the_limit_fail) {
  make(Duration(0));
  const TestRun first(loop_, *executor_, {});
  service_->is_followed.acquire();
  EXPECT_EQ(TestRun(loop_, *executor_, {}).wait().error, "fake: this node already follows 1 runs");
}

}  // namespace
}  // namespace dkron::executor
