#include "lib/process/shutdown/outside_work.h"

#include <unistd.h>

#include <algorithm>
#include <string_view>

#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/file.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/numbers.h"

namespace dkron::process {
namespace {

// The rate is fixed, so with more threads than this each job is sampled less often.
constexpr Duration kSampleInterval = milliseconds(100);
constexpr std::size_t kThreadsPerSample = 32;
constexpr std::size_t kThreadsPerJobLimit = 512;  // The deepest processes beyond it are not seen.
constexpr int kQueryPollMs = 5;
constexpr std::size_t kSampledFileLimitBytes = std::size_t{64} * 1024;

// These stay in the job's cgroup, and wait for work that a daemon runs in another one.
// systemctl is left out, because a job may be the one that reboots its host.
constexpr std::string_view kDelegatingPrograms[] = {
    "systemd-run", "run0",    "machinectl", "docker", "docker-compose",
    "podman",      "nerdctl", "lxc",        "incus"};

Path proc_directory(pid_t pid) {
  return Path("/proc") / std::to_string(pid);
}

std::string read_sampled_file(const Path& path) {
  return read_file(path, kSampledFileLimitBytes).value_or("");
}

// Empty if it is unknown. Version 1 of cgroups shows the root for a process that is exiting.
std::string cgroup_of(pid_t pid, std::string_view hierarchy) {
  const std::string text = read_sampled_file(proc_directory(pid) / "cgroup");
  for (const std::string_view line : split_at(text, '\n')) {
    const std::string_view rest = line.substr(line.find(':') + 1);
    if (rest.starts_with(hierarchy) && rest.substr(hierarchy.size()) != "/")
      return std::string(rest.substr(hierarchy.size()));
  }
  return "";
}

}  // namespace

OutsideWork::OutsideWork() {
  if (::access("/run/systemd/system", F_OK) != 0) return;
  for (const char* hierarchy : {":", "name=systemd:"}) {
    own_cgroup_ = cgroup_of(::getpid(), hierarchy);
    if (own_cgroup_.empty()) continue;
    hierarchy_ = hierarchy;
    return;
  }
}

void OutsideWork::add(std::uint64_t token, pid_t pid) {
  DK_ASSERT(pid > 0);
  if (hierarchy_.empty()) return;
  // Most jobs end before their first sample.
  if (jobs_.empty()) next_sample_at_ = system_clock().steady() + kSampleInterval;
  jobs_[token] = {pid};
}

void OutsideWork::remove(std::uint64_t token) {
  jobs_.erase(token);
  unasked_.erase(token);
  asked_.erase(token);
}

OutsideWork::Verdict OutsideWork::judge_exit(std::uint64_t token) {
  const auto found = jobs_.find(token);
  if (found == jobs_.end()) return Verdict::Unaffected;
  Job& job = found->second;
  if (!job.has_exited && (job.is_outside || is_outside(job.pid))) unasked_.insert(token);
  job.has_exited = true;
  if (!unasked_.contains(token) && !asked_.contains(token)) return Verdict::Unaffected;
  return is_host_stopping_ ? Verdict::Interrupted : Verdict::Pending;
}

std::vector<std::uint64_t> OutsideWork::poll() {
  if (!jobs_.empty() && system_clock().steady() >= next_sample_at_) sample_next_jobs();
  std::vector<std::uint64_t> decided;
  if (const auto response = query_ ? query_->is_shutting_down() : std::nullopt) {
    query_.reset();
    is_host_stopping_ = *response;
    if (is_host_stopping_) asked_.merge(unasked_);
    for (const std::uint64_t token : asked_) {
      if (jobs_.at(token).has_exited) decided.push_back(token);
    }
    if (!is_host_stopping_) asked_.clear();
  }
  if (!query_ && !is_host_stopping_ && !unasked_.empty()) {
    DK_ASSERT(asked_.empty());
    asked_.swap(unasked_);
    query_.emplace();
  }
  return decided;
}

int OutsideWork::timeout_ms() const {
  if (query_ || (!is_host_stopping_ && !unasked_.empty())) return kQueryPollMs;
  if (jobs_.empty()) return -1;
  const Duration left = std::max(next_sample_at_ - system_clock().steady(), Duration(0));
  return static_cast<int>(left / milliseconds(1)) + 1;
}

void OutsideWork::sample_next_jobs() {
  std::size_t cost = 0;
  for (std::size_t count = 0; count < jobs_.size() && cost < kThreadsPerSample; ++count) {
    const auto next = jobs_.upper_bound(last_sampled_);
    auto& [token, job] = *(next == jobs_.end() ? jobs_.begin() : next);
    last_sampled_ = token;
    if (job.has_exited) continue;
    const bool was_outside = job.is_outside;
    job.is_outside = has_outside_process(job.pid, &cost);
    if (was_outside && !job.is_outside) unasked_.insert(token);
  }
  const auto intervals = static_cast<int>(std::max<std::size_t>(cost / kThreadsPerSample, 1));
  next_sample_at_ = system_clock().steady() + kSampleInterval * intervals;
}

bool OutsideWork::has_outside_process(pid_t leader, std::size_t* cost) const {
  const std::size_t cost_limit = *cost + kThreadsPerJobLimit;
  std::vector<pid_t> processes{leader};
  for (std::size_t i = 0; i < processes.size() && *cost < cost_limit; ++i) {
    if (is_outside(processes[i])) {
      ++*cost;
      return true;
    }
    // The kernel lists a child under the thread that has started it.
    std::error_code error;
    std::filesystem::directory_iterator thread(proc_directory(processes[i]) / "task", error), end;
    for (; !error && thread != end && *cost < cost_limit; thread.increment(error), ++*cost) {
      const std::string children = read_sampled_file(thread->path() / "children");
      for (const std::string_view word : go::fields(children)) {
        if (const auto child = whole_number<pid_t>(word)) processes.push_back(*child);
      }
    }
  }
  return false;
}

bool OutsideWork::is_outside(pid_t pid) const {
  const std::string cgroup = cgroup_of(pid, hierarchy_);
  if (!cgroup.empty() && cgroup != own_cgroup_ && !cgroup.starts_with(own_cgroup_ + "/"))
    return true;
  const std::string name = read_sampled_file(proc_directory(pid) / "comm");
  return std::ranges::contains(kDelegatingPrograms, go::trim_space(name));
}

}  // namespace dkron::process
