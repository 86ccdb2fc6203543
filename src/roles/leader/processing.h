// Processing: takes the output of a finished attempt through the processors of its job before it is
// recorded.
//
// Runs on threads of its own, where a destination that hangs holds up only what goes to it, and
// never holds a result back for longer than kLimit behind the end of its run: then it is recorded
// as it came, and what a processor does later changes nothing. Older ones, which wait because the
// processors do not keep up or no server was there, get kLimitOfOld. Results of a job for which
// that happened wait no more until its processors are in time again. A result that its node reports
// again meanwhile, having waited long enough for an answer, joins the one on its way. Main loop's
// thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "domain/model/execution.h"
#include "extensions/processor/processor.h"
#include "lib/net/lanes.h"
#include "lib/net/loop.h"
#include "lib/telemetry/metrics.h"
#include "storage/store/store.h"

namespace dkron::leader {

class Processing {
 public:
  static constexpr std::size_t kBusyDestinations = 16;
  static constexpr Duration kLimit = seconds(10);
  static constexpr Duration kLimitOfOld = milliseconds(50);

  using ProcessorList = std::vector<std::unique_ptr<processor::Processor>>;
  // Those that need no configuration.
  static ProcessorList make_processors();

  Processing(net::Loop& loop, const store::Store& store, telemetry::Metrics& metrics,
             ProcessorList processors = make_processors());
  ~Processing();

  Result<void> check(const std::string& processor, const processor::Settings& settings) const {
    return processors_.check(processor, settings);
  }
  const telemetry::CounterFamily& failures() const { return failures_; }
  using OnProcessed = std::function<void(model::Execution)>;
  // Answers once, with the output that is to be recorded.
  void process(std::uint64_t uid, model::Execution execution, OnProcessed done);

 private:
  using ExecutionPtr = std::shared_ptr<const model::Execution>;
  using Key = std::pair<std::string, model::RunKey>;  // With the node's name.
  struct Item {
    ExecutionPtr execution;
    std::vector<OnProcessed> waiting;
    Duration late_at{0};                // Steady time.
    std::unique_ptr<net::Timer> timer;  // Null until the job has been read.
  };
  void start(const Key& key, const ExecutionPtr& execution);
  void on_job_read(const Key& key, const ExecutionPtr& execution);
  void on_late(const Key& key);
  void on_processed(const Key& key, const ExecutionPtr& execution, Duration began_at,
                    std::optional<std::string> note);
  void answer(const Key& key, std::optional<std::string> note);

  net::Loop& loop_;
  const store::Store& store_;
  const processor::Processors processors_;
  telemetry::CounterFamily failures_;
  std::map<Key, Item> items_;     // On their way.
  std::set<std::uint64_t> slow_;  // Jobs for which nobody waits.
  // Threads that come back when this object is gone find it so.
  std::shared_ptr<Processing*> self_ = std::make_shared<Processing*>(this);
  net::Lanes lanes_{kBusyDestinations};
  // Separate, so that destinations that hang delay no result. Ends first.
  net::Lanes lookups_{1};
};

}  // namespace dkron::leader
