// One run of an executor in a test.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "extensions/executor/executor.h"
#include "lib/process/test_support.h"

namespace dkron::executor {

class TestRun {
 public:
  TestRun(net::Loop& loop, Executor& executor, Config config, SecretValues secrets = {})
      : loop_(loop) {
    RunContext context;
    context.job_name = "job";
    context.node_name = "node";
    context.group = 7;
    context.config = std::move(config);
    context.secrets = std::move(secrets);
    context.spool_path = directory_.path() / "output";
    run_ = executor.start(std::move(context), {[](const Handle&) {},
                                               [this](RunResult result) {
                                                 EXPECT_FALSE(result_) << "finished twice";
                                                 result_ = std::move(result);
                                                 loop_.stop();
                                               }});
  }

  RunResult wait() {
    testing_support::run_until(loop_, [this] { return result_.has_value(); });
    return result_.value_or(RunResult{});
  }
  void cancel() { run_->cancel("by a test"); }
  std::string output() const { return testing_support::content_of(directory_.path() / "output"); }

 private:
  net::Loop& loop_;
  testing_support::TemporaryDirectory directory_;
  std::optional<RunResult> result_;
  std::unique_ptr<Run> run_;
};

}  // namespace dkron::executor
