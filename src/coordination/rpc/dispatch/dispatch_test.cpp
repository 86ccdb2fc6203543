// The dispatch stream between a real client and a real server.
#include <gmock/gmock.h>

#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "coordination/rpc/test_support.h"

namespace dkron::rpc {
namespace {

using testing::ElementsAre;

class DispatchTest : public test::RpcTest {
 protected:
  DispatchTest() {
    services_.on_run = [this](const RunRequest& request, std::shared_ptr<RunStream> stream) {
      streams_[request.execution.group] = std::move(stream);
      note(request.execution.group, "started");
    };
  }
  ~DispatchTest() override {
    near_.run([this] { runs_.clear(); });
    far_.run([this] {
      server_.reset();
      streams_.clear();
    });
    far_.run([] {});
  }

  void dispatch(std::int64_t group, const std::string& payload = "") {
    RunRequest request;
    request.job.name = "job";
    request.job.executor_config = model::StringMap{{"body", payload}};
    request.execution.group = group;
    request.execution.node_name = "s1";
    request.launch = Launch{};
    request.uses_dispatch_stream = true;
    runs_.push_back(client_->run(
        address_, std::move(request),
        {[this, group](const model::Execution& run) { note(group, "progress " + run.output); },
         [this, group](const Result<void>& end) { note(group, "end " + describe(end)); },
         [this, group](const model::Execution& run, const OnDone& done) {
           note(group, "result " + std::to_string(run.output.size()));
           if (commits_) done(commit_status_);
         }}));
  }
  void start(std::int64_t group) {
    near_.run([&] { dispatch(group); });
    wait_for(group, 1);
  }
  bool deliver(std::int64_t group, std::size_t output_bytes = 2) {
    model::Execution result;
    result.output.assign(output_bytes, 'x');
    bool is_sent = false;
    far_.run([&] {
      is_sent = streams_.at(group)->try_deliver(result, [this, group](const Result<void>& status) {
        note(group, "recorded " + describe(status));
      });
    });
    return is_sent;
  }

  static std::string describe(const Result<void>& status) {
    return status ? "ok" : std::string(to_string(status.error().code));
  }
  static std::string with_code(const char* event, ErrorCode code) {
    return event + std::string(to_string(code));
  }
  void note(std::int64_t group, std::string event) {
    const std::lock_guard lock(mutex_);
    events_[group].push_back(std::move(event));
    changed_.notify_all();
  }
  std::vector<std::string> wait_for(std::int64_t group, std::size_t count) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, test::kPatience, [&] { return events_[group].size() >= count; });
    return events_[group];
  }

  std::map<std::int64_t, std::shared_ptr<RunStream>> streams_;  // The server's loop.
  bool commits_ = true;
  Result<void> commit_status_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::map<std::int64_t, std::vector<std::string>> events_;  // By group.
};

TEST_F(DispatchTest, carries_progress_and_one_result_and_its_confirmation) {
  start(1);
  far_.run([&] {
    model::Execution progress;
    for (const char* output : {"old", "new"}) {
      progress.output = output;
      streams_.at(1)->send(progress);
    }
  });
  wait_for(1, 2);
  EXPECT_TRUE(deliver(1));
  wait_for(1, 4);
  EXPECT_FALSE(deliver(1)) << "a second try must use ExecutionDone";
  far_.run([&] { streams_.at(1)->finish({}); });
  EXPECT_THAT(wait_for(1, 5),
              ElementsAre("started", "progress new", "result 2", "recorded ok", "end ok"));
}

TEST_F(DispatchTest, splits_what_exceeds_the_message_limit_in_both_directions) {
  constexpr std::int64_t kRuns = 40;
  constexpr std::size_t kBytes = 250'000;
  near_.run([&] {
    for (std::int64_t group = 0; group < kRuns; ++group) dispatch(group, std::string(kBytes, 'x'));
  });
  wait_for(kRuns - 1, 1);
  for (std::int64_t group = 0; group < kRuns; ++group) EXPECT_TRUE(deliver(group, kBytes));
  for (std::int64_t group = 0; group < kRuns; ++group)
    EXPECT_THAT(wait_for(group, 3), ElementsAre("started", "result 250000", "recorded ok"));
}

TEST_F(DispatchTest, a_failed_commit_and_a_refusal_concern_only_their_run) {
  commit_status_ = fail(ErrorCode::Overloaded, "the disk is full");
  start(1);
  start(2);
  far_.run([&] { streams_.at(1)->finish(fail(ErrorCode::Conflict, "another cluster")); });
  EXPECT_EQ(wait_for(1, 2).back(), with_code("end ", ErrorCode::Conflict));
  deliver(2);
  EXPECT_EQ(wait_for(2, 3).back(), with_code("recorded ", ErrorCode::Overloaded));
}

TEST_F(DispatchTest, a_run_that_was_sent_never_ends_as_unavailable) {
  start(1);
  far_.run([&] {
    port_.reset();
    server_.reset();
  });
  EXPECT_EQ(wait_for(1, 2).back(), with_code("end ", ErrorCode::OutcomeUnknown));
}

TEST_F(DispatchTest, a_run_for_an_unreachable_node_ends_as_unavailable) {
  const net::test::ReservedPort closed;
  address_ = closed.address();
  for (const std::int64_t group : {1, 2}) {
    near_.run([&] { dispatch(group); });
    EXPECT_THAT(wait_for(group, 1), ElementsAre(with_code("end ", ErrorCode::Unavailable)));
  }
}

TEST_F(DispatchTest, a_node_that_is_stopping_refuses_new_runs_and_finishes_the_others) {
  start(1);
  far_.run([&] { server_->stop(); });
  near_.run([&] { dispatch(2); });
  EXPECT_THAT(wait_for(2, 1), ElementsAre(with_code("end ", ErrorCode::Unavailable)));
  deliver(1);
  EXPECT_EQ(wait_for(1, 3).back(), "recorded ok");
}

TEST_F(DispatchTest, a_run_that_is_dropped_before_it_is_sent_never_starts) {
  start(1);
  near_.run([&] {
    dispatch(2);
    runs_.pop_back();
  });
  start(3);
  EXPECT_TRUE(wait_for(2, 0).empty());
}

TEST_F(DispatchTest, a_result_is_released_for_another_try_when_the_leader_goes_away) {
  commits_ = false;
  start(1);
  start(2);
  deliver(1);
  wait_for(1, 2);
  near_.run([&] {
    runs_.clear();
    client_.reset();
  });
  EXPECT_EQ(wait_for(1, 3).back(), with_code("recorded ", ErrorCode::OutcomeUnknown));
  EXPECT_FALSE(deliver(2));
}

TEST_F(DispatchTest, a_result_is_released_when_a_new_leader_takes_over_the_run) {
  commits_ = false;
  start(1);
  deliver(1);
  wait_for(1, 2);
  far_.run([&] { streams_.erase(1); });
  EXPECT_THAT(wait_for(1, 4), testing::Contains(with_code("recorded ", ErrorCode::OutcomeUnknown)));
}

}  // namespace
}  // namespace dkron::rpc
