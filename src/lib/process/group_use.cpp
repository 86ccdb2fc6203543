#include "lib/process/group_use.h"

#include <dirent.h>
#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <memory>

#include "lib/base/file.h"

namespace dkron::process {
namespace {

constexpr int kDepthLimit = 64;

struct Process {
  pid_t parent = 0;
  pid_t group = 0;
  std::uint64_t bytes = 0;
  Duration cpu{0};
};

// Group 0: it is gone.
Process read_member(const char* pid) {
  std::array<char, 300> name{};
  std::snprintf(name.data(), name.size(), "/proc/%s/stat", pid);
  const UniqueFd file(::open(name.data(), O_RDONLY | O_CLOEXEC));
  std::array<char, 1024> text{};
  if (!file.is_open() || ::read(file.get(), text.data(), text.size() - 1) <= 0) return {};
  // The program's name may itself hold blanks and parentheses.
  const char* behind_name = std::strrchr(text.data(), ')');
  if (behind_name == nullptr) return {};
  int parent = 0;
  int group = 0;
  std::array<unsigned long long, 4> ticks{};
  long long pages = 0;
  // Fields 3 to 24: state, parent, group, ... , user, system, the same of children, ... , resident
  // pages.
  const int read = std::sscanf(behind_name + 1,
                               " %*c %d %d %*d %*d %*d %*u %*u %*u %*u %*u %llu %llu %llu %llu "
                               "%*d %*d %*d %*d %*u %*u %lld",
                               &parent, &group, &ticks[0], &ticks[1], &ticks[2], &ticks[3], &pages);
  if (read != 7 || pages < 0) return {};
  static const Duration tick = Duration(seconds(1)) / ::sysconf(_SC_CLK_TCK);
  const auto all_ticks = static_cast<std::int64_t>(ticks[0] + ticks[1] + ticks[2] + ticks[3]);
  return {parent, group,
          static_cast<std::uint64_t>(pages) * static_cast<std::uint64_t>(::getpagesize()),
          tick * all_ticks};
}

std::map<pid_t, Process> read_processes() {
  std::map<pid_t, Process> all;
  const std::unique_ptr<DIR, int (*)(DIR*)> processes(::opendir("/proc"), ::closedir);
  if (processes == nullptr) return all;
  while (const dirent* entry = ::readdir(processes.get())) {
    if (entry->d_name[0] < '1' || entry->d_name[0] > '9') continue;
    const Process process = read_member(entry->d_name);
    if (process.group != 0) all[std::atoi(entry->d_name)] = process;
  }
  return all;
}

}  // namespace

std::map<pid_t, GroupUse> measure_groups(const std::set<pid_t>& groups) {
  std::map<pid_t, GroupUse> uses;
  const std::map<pid_t, Process> all = read_processes();
  for (const auto& [pid, process] : all) {
    auto elder = all.find(pid);
    for (int i = 0; i < kDepthLimit && elder != all.end(); ++i) {
      if (groups.count(elder->second.group) != 0) break;
      elder = all.find(elder->second.parent);
    }
    if (elder == all.end() || groups.count(elder->second.group) == 0) continue;
    GroupUse& use = uses[elder->second.group];
    use.bytes += process.bytes;
    use.cpu += process.cpu;
    if (process.group != elder->second.group) use.strays.push_back(pid);
  }
  return uses;
}

}  // namespace dkron::process
