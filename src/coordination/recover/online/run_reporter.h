// RunReporter: sends the runs that a fenced server knows to the cluster that fenced it, so that the
// cluster does not launch them again (state/reports/rules.h). Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "coordination/rpc/calls.h"
#include "core/state/write.h"
#include "lib/base/task_loop.h"
#include "storage/store/store.h"

namespace dkron::store {
class ReportRunsCommand;
}
namespace dkron::state {
class FencedReport;
}

namespace dkron::recover {

class RunReporter {
 public:
  static constexpr Duration kWaitTimeout = seconds(5);

  struct Services {
    TaskLoop& loop;
    std::function<Workers&()> workers;
    const store::Store& store;
    std::function<void(state::Write, state::OnWritten)> submit;  // To the cluster's leader.
    // Of this server's data:
    std::string node_name;
    std::uint64_t recovery_epoch = 0;
    std::vector<raft::Server> configuration;
  };
  explicit RunReporter(Services services);

  // Starts a report, unless the cluster of that epoch has it, or one is in progress.
  void report_to(std::uint64_t epoch);
  // The same, but calls `done` when it ends, or with an error after kWaitTimeout. It is no error
  // that the cluster is too old to accept reports.
  void wait_until_reported(std::uint64_t epoch, rpc::OnDone done);

 private:
  void send(store::ReportRunsCommand page);
  void on_sent(bool was_last, const Result<std::string>& response);
  void finish(const Result<void>& result);
  void respond(const Result<void>& result);

  const Services services_;
  std::uint64_t sending_epoch_ = 0;              // 0: no report is in progress.
  std::uint64_t reported_epoch_ = 0;             // The latest one that has the whole report.
  std::shared_ptr<state::FencedReport> report_;  // Null until the cluster has said what it needs.
  std::string last_error_;                       // That was logged.
  std::vector<rpc::OnDone> waiters_;
  std::unique_ptr<Timer> wait_timer_;
};

}  // namespace dkron::recover
