#include "agent/metrics/job_instruments.h"

#include <algorithm>
#include <set>
#include <utility>

#include "lib/base/clock.h"
#include "lib/process/group_use.h"

namespace dkron::agent {
namespace {

using telemetry::Reading;
using telemetry::Series;

}  // namespace

JobInstruments::JobInstruments(telemetry::Metrics& metrics) {
  metrics.add_series([this] { return read(); });
}

void JobInstruments::on_over(const model::Execution& execution) {
  if (!execution.exit_code) return;  // No process has ended.
  const std::lock_guard lock(mutex_);
  Ended& ended = ended_[execution.job_name];
  ++ended.by_exit_code[*execution.exit_code];
  ended.last_exit_code = *execution.exit_code;
  ended.number = ++ends_;
  if (ended_.size() <= kJobLimit) return;
  ended_.erase(
      std::ranges::min_element(ended_, {}, [](const auto& job) { return job.second.number; }));
}

void JobInstruments::forget(const std::string& job_name) {
  const std::lock_guard lock(mutex_);
  ended_.erase(job_name);
}

void JobInstruments::show(std::vector<node::RunProcess> running) {
  const std::lock_guard lock(mutex_);
  running_ = std::move(running);
}

// The look at all processes takes a while, in which the main loop does not wait.
void JobInstruments::measure() {
  const Duration now = system_clock().steady();
  std::vector<node::RunProcess> running;
  {
    const std::lock_guard lock(mutex_);
    if (measured_at_ != Duration(0) && now - measured_at_ < kMeasureEvery) return;
    measured_at_ = now;
    running = running_;
  }
  std::set<pid_t> groups;
  for (const node::RunProcess& run : running) groups.insert(run.group);
  const auto measured =
      groups.empty() ? std::map<pid_t, process::GroupUse>() : process::measure_groups(groups);
  std::map<std::string, Use> uses;
  for (const node::RunProcess& run : running) {
    const auto found = measured.find(run.group);
    if (found == measured.end()) continue;
    Use& use = uses[run.job_name];
    use.cpu_seconds += to_seconds(found->second.cpu);
    use.bytes += static_cast<double>(found->second.bytes);
    use.seconds = std::max(use.seconds, to_seconds(system_clock().wall() - run.started_at));
  }
  const std::lock_guard lock(mutex_);
  uses_ = std::move(uses);
}

std::vector<Series> JobInstruments::read() {
  measure();
  Series cpu{Reading::Kind::Gauge, "dkron.job.cpu_usage",
             "CPU time used by the job's running processes on this node, in seconds."};
  Series bytes{Reading::Kind::Gauge, "dkron.job.mem_usage_bytes",
               "Resident memory of the job's running processes on this node, in bytes."};
  Series length{Reading::Kind::Gauge, "dkron.job.execution_time_seconds",
                "How long the job has been running on this node, or 0 if it is not running."};
  Series done{Reading::Kind::Counter, "dkron.job.execution_done_count",
              "Finished processes of the job, by exit code."};
  Series code{Reading::Kind::Gauge, "dkron.job.exit_code",
              "Exit code of the job's most recently finished process."};
  const std::lock_guard lock(mutex_);
  for (const auto& [job, use] : uses_) {
    cpu.values.push_back({{{"job_name", job}}, use.cpu_seconds});
    bytes.values.push_back({{{"job_name", job}}, use.bytes});
    length.values.push_back({{{"job_name", job}}, use.seconds});
  }
  for (const auto& [job, ended] : ended_) {
    if (!uses_.contains(job)) length.values.push_back({{{"job_name", job}}, 0});
    code.values.push_back({{{"job_name", job}}, static_cast<double>(ended.last_exit_code)});
    for (const auto& [exit_code, count] : ended.by_exit_code) {
      done.values.push_back({{{"job_name", job}, {"exit_code", std::to_string(exit_code)}},
                             static_cast<double>(count)});
    }
  }
  return {std::move(cpu), std::move(bytes), std::move(length), std::move(done), std::move(code)};
}

}  // namespace dkron::agent
