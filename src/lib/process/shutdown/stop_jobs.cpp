#include "lib/process/shutdown/stop_jobs.h"

#include <poll.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>

#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/numbers.h"
#include "lib/process/reaper.h"
#include "lib/process/shutdown/interruption.h"

namespace dkron::process {
namespace {

constexpr std::size_t kProcFileLimitBytes = std::size_t{64} * 1024;
constexpr Duration kStopJobsLimit = kShutdownGraceLimit + seconds(20);

struct FoundReaper {
  UniqueFd pidfd;
  Path directory;  // In /proc.
  Path parent_directory;
  bool handles_shutdown = false;  // Those of releases up to 1.1.0 do not.

  bool signal(int number) const {
    return ::syscall(SYS_pidfd_send_signal, pidfd.get(), number, nullptr, 0) == 0 || errno == ESRCH;
  }
  bool exits_by(Duration deadline) const {
    const Duration left = std::max(deadline - system_clock().steady(), Duration(0));
    pollfd item{pidfd.get(), POLLIN, 0};
    return ::poll(&item, 1, static_cast<int>(left / milliseconds(1))) > 0;
  }
};

std::string_view status_field(std::string_view status, std::string_view label) {
  for (const std::string_view line : split_at(status, '\n')) {
    if (line.starts_with(label)) return go::trim_space(line.substr(label.size()));
  }
  return {};
}

std::vector<FoundReaper> find_reapers() {
  std::vector<FoundReaper> reapers;
  std::error_code error;
  // Otherwise /proc shows the numbers of another namespace.
  if (std::filesystem::read_symlink("/proc/self", error) != std::to_string(::getpid())) return {};
  for (const auto& entry : std::filesystem::directory_iterator("/proc", error)) {
    const auto pid = whole_number<pid_t>(entry.path().filename().string());
    if (!pid) continue;
    // Opened first, so that a process that reuses the number is never signaled.
    UniqueFd pidfd(static_cast<int>(::syscall(SYS_pidfd_open, *pid, 0)));
    const std::string status = read_file(entry.path() / "status", kProcFileLimitBytes).value_or("");
    if (!pidfd.is_open() || status_field(status, "Name:") != Reaper::kProcessName ||
        go::fields(status_field(status, "NSpid:")).size() > 1)
      continue;
    const std::string_view mask = status_field(status, "SigBlk:");
    std::uint64_t blocked = 0;
    std::from_chars(mask.begin(), mask.end(), blocked, 16);
    reapers.push_back({std::move(pidfd), entry.path(),
                       Path("/proc") / status_field(status, "PPid:"),
                       (blocked >> (kShutdownSignal - 1) & 1) != 0});
  }
  return reapers;
}

bool is_in_unit(const Path& process, std::string_view unit) {
  const std::string groups = read_file(process / "cgroup", kProcFileLimitBytes).value_or("");
  return groups.contains(".slice/" + std::string(unit) + "\n") && !groups.contains("/user@");
}

Result<void> stop_reapers(const std::vector<FoundReaper>& reapers) {
  for (const FoundReaper& reaper : reapers) {
    if (!reaper.signal(reaper.handles_shutdown ? kShutdownSignal : 0))
      return fail_errno("cannot signal the reaper process", errno);
  }
  const Duration deadline = system_clock().steady() + kStopJobsLimit;
  bool is_complete = true;
  for (const FoundReaper& reaper : reapers) {
    if (reaper.handles_shutdown && !reaper.exits_by(deadline)) is_complete = false;
  }
  // If no newer node has reattached to the jobs of an older reaper, they are still running. It
  // would record them as successful, whereas without it they are lost.
  for (const FoundReaper& reaper : reapers) {
    if (!reaper.handles_shutdown) reaper.signal(SIGKILL);
  }
  if (is_complete) return {};
  return fail(ErrorCode::Timeout, "the results of the jobs were not stored within " +
                                      format_duration(kStopJobsLimit) + "; check the node's disk");
}

}  // namespace

Result<void> stop_jobs_of_unit(std::string_view unit) {
  std::vector<FoundReaper> reapers = find_reapers();
  std::erase_if(reapers, [unit](const auto& one) { return !is_in_unit(one.directory, unit); });
  for (const FoundReaper& reaper : reapers) {
    if (is_in_unit(reaper.parent_directory, unit))
      return fail(ErrorCode::Conflict, std::string(unit) + " is still running; stop it first");
  }
  return stop_reapers(reapers);
}

void stop_jobs_of_container() {
  DK_ASSERT(::getpid() == 1);
  static_cast<void>(stop_reapers(find_reapers()));  // Runs without a result are reported as lost.
}

}  // namespace dkron::process
