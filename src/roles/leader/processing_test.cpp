#include "roles/leader/processing.h"

#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <mutex>

#include "core/state/test_support.h"
#include "lib/net/test_support.h"

namespace dkron::leader {
namespace {

using state::testing_support::Bench;
using state::testing_support::job_named;

// Keeps what it gets until it is released. While `lookups` is locked, it also delays the threads
// that read the jobs.
class Keeper final : public processor::Processor {
 public:
  Keeper(std::atomic<int>* begun, std::shared_future<void> released, std::mutex* lookups)
      : begun_(*begun), released_(std::move(released)), lookups_(*lookups) {}
  std::string_view name() const override { return "keeper"; }
  std::string destination(const processor::Settings&) const override {
    const std::lock_guard lock(lookups_);
    return {};
  }
  Result<std::string> process(const model::Execution& execution,
                              const processor::Settings&) override {
    ++begun_;
    begun_.notify_all();
    released_.wait();
    return "note of " + execution.node_name;
  }

 private:
  std::atomic<int>& begun_;
  const std::shared_future<void> released_;
  std::mutex& lookups_;
};

class ProcessingTest : public testing::Test {
 protected:
  ProcessingTest() {
    store::SetJobCommand job;
    *job.mutable_definition() = job_named("a");
    (*job.mutable_definition()->mutable_processors())["keeper"];
    bench_.apply(state::Kind::SetJob, job);
    bench_.launch("a", 7, {"n1", "n2", "late"});
    Processing::ProcessorList all;
    all.push_back(std::make_unique<Keeper>(&begun_, release_.get_future().share(), &lookups_));
    thread_.run([&] {
      processing_ =
          std::make_unique<Processing>(thread_.loop(), bench_.store, metrics_, std::move(all));
    });
  }
  ~ProcessingTest() override {
    thread_.run([this] { processing_.reset(); });
  }
  std::future<std::string> process(const std::string& node, Duration age = {}) {
    const auto output = std::make_shared<std::promise<std::string>>();
    thread_.run([&] {
      model::Execution run;
      run.job_name = "a";
      run.node_name = node;
      run.group = 7;
      run.attempt = 1;
      run.finished_at = system_clock().wall() - age;
      processing_->process(bench_.definition("a").uid(), run,
                           [output](const model::Execution& e) { output->set_value(e.output); });
    });
    return output->get_future();
  }

  Bench bench_;
  telemetry::Metrics metrics_;
  std::atomic<int> begun_ = 0;
  std::promise<void> release_;
  std::mutex lookups_;
  net::test::LoopThread thread_;
  std::unique_ptr<Processing> processing_;
};

TEST_F(ProcessingTest, a_result_that_is_reported_again_joins_the_one_on_its_way) {
  std::vector<std::future<std::string>> outputs;
  for (const char* node : {"n1", "n1", "n2", "n1"}) outputs.push_back(process(node));
  release_.set_value();
  for (const char* node : {"n1", "n1", "n2", "n1"}) {
    EXPECT_EQ(outputs.front().get(), std::string("note of ") + node);
    outputs.erase(outputs.begin());
  }
  EXPECT_EQ(begun_, 2);
}

TEST_F(ProcessingTest, only_a_result_that_will_be_recorded_is_processed) {
  release_.set_value();
  bench_.apply(state::Kind::Done, bench_.done_of("a", 7, true, "n1"));
  store::DoneCommand lost = bench_.done_of("a", 7, false, "n2");
  lost.set_lost(true);
  bench_.apply(state::Kind::Done, lost);
  EXPECT_EQ(process("n1").get(), "");
  EXPECT_EQ(process("n2").get(), "note of n2");
  EXPECT_EQ(process("n3").get(), "");
}

// Once a result is recorded, no attempt awaits it, and it would be refused like a forged one.
TEST_F(ProcessingTest, a_result_that_does_not_wait_for_its_processors_still_reaches_them) {
  release_.set_value();
  std::unique_lock busy(lookups_);
  auto first = process("n1");
  auto second = process("n2");
  auto late = process("late", Processing::kLimit);
  EXPECT_EQ(late.wait_for(4 * Processing::kLimitOfOld), std::future_status::timeout);
  busy.unlock();
  EXPECT_EQ(first.get(), "note of n1");
  EXPECT_EQ(second.get(), "note of n2");
  late.get();
  bench_.apply(state::Kind::Done, bench_.done_of("a", 7, true, "late"));
  for (int count = begun_; count < 3; count = begun_) begun_.wait(count);
}

TEST_F(ProcessingTest, a_late_processor_does_not_end_a_further_delivery_of_its_result) {
  EXPECT_EQ(process("late", Processing::kLimit).get(), "");
  begun_.wait(0);
  std::unique_lock busy(lookups_);
  auto first = process("n1");
  auto second = process("n2");
  auto again = process("late", Processing::kLimit);
  release_.set_value();
  EXPECT_EQ(again.wait_for(4 * Processing::kLimitOfOld), std::future_status::timeout);
  busy.unlock();
  again.get();
  for (int count = begun_; count < 4; count = begun_) begun_.wait(count);
}

}  // namespace
}  // namespace dkron::leader
