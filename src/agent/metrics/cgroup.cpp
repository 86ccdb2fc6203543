#include "agent/metrics/cgroup.h"

#include <algorithm>
#include <string>
#include <vector>

#include "lib/base/text/lists.h"
#include "lib/base/text/numbers.h"

namespace dkron::agent {
namespace {

constexpr std::size_t kKernelFileLimitBytes = std::size_t{4} << 20;
// Version 1 shows "no limit" as the highest multiple of the page size.
constexpr std::uint64_t kUnlimitedBytes = std::uint64_t{1} << 62;

struct Hierarchy {
  bool is_v2 = false;
  std::vector<Path> groups{};  // From the highest visible ancestor to the process's own.
};

std::string read_kernel_file(const Path& file) {
  return read_file(file, kKernelFileLimitBytes).value_or("");
}

// Nullopt for "max" and "-1", which mean that there is no limit.
std::optional<std::uint64_t> read_cgroup_number(const Path& file, std::size_t index = 0) {
  const std::string text = read_kernel_file(file);
  const auto words = go::fields(text);
  return index < words.size() ? whole_number(words[index]) : std::nullopt;
}

bool lists_controller(std::string_view list, std::string_view controller) {
  return std::ranges::contains(split_at(list, ','), controller);
}

// mountinfo writes blanks and backslashes as a backslash and three octal digits.
Path unescape_mount_path(std::string_view text) {
  std::string path;
  for (std::size_t i = 0; i < text.size(); ++i) {
    path += text[i];
    if (text[i] != '\\' || i + 3 >= text.size()) continue;
    std::from_chars(text.data() + i + 1, text.data() + i + 4, path.back(), 8);
    i += 3;
  }
  return path;
}

// A line of `memberships` is ID:CONTROLLERS:PATH, without controllers in version 2. A line of
// `mounts` has the mounted subtree and the mount point in its fields 4 and 5, and ends with the
// type, the source and the options.
Hierarchy find_hierarchy(const Path& root, std::string_view memberships, std::string_view mounts,
                         std::string_view controller) {
  Hierarchy found;
  Path own;
  for (const std::string_view line : split_at(memberships, '\n')) {
    const auto parts = split_at(line, ':');
    if (parts.size() < 3 || !(parts[1].empty() || lists_controller(parts[1], controller))) continue;
    own = line.substr(parts[0].size() + parts[1].size() + 2);
    found.is_v2 = parts[1].empty();
    if (!found.is_v2) break;
  }
  for (const std::string_view line : split_at(mounts, '\n')) {
    if (line.find(found.is_v2 ? " - cgroup2 " : " - cgroup ") == line.npos) continue;
    const auto fields = go::fields(line);
    if (fields.size() < 5 || (!found.is_v2 && !lists_controller(fields.back(), controller)))
      continue;
    const Path below = own.lexically_relative(unescape_mount_path(fields[3]));
    if (below.empty() || *below.begin() == "..") continue;
    found.groups = {root / unescape_mount_path(fields[4]).relative_path()};
    for (const Path& name : below) {
      if (name != ".") found.groups.push_back(found.groups.back() / name);
    }
  }
  return found;
}

std::optional<std::uint64_t> read_free_memory(const Path& group, bool is_v2) {
  const Path stat = group / "memory.stat";
  const auto hard = read_cgroup_number(group / (is_v2 ? "memory.max" : "memory.limit_in_bytes"));
  // In version 1, this includes the ancestors that a container cannot see.
  const auto other = is_v2 ? read_cgroup_number(group / "memory.high")
                           : read_keyed_number(stat, "hierarchical_memory_limit");
  const std::uint64_t limit =
      std::min(hard.value_or(kUnlimitedBytes), other.value_or(kUnlimitedBytes));
  if (limit >= kUnlimitedBytes) return std::nullopt;
  auto used = read_cgroup_number(group / (is_v2 ? "memory.current" : "memory.usage_in_bytes"));
  if (!used) return std::nullopt;
  const std::string prefix = is_v2 ? "" : "total_";
  for (const char* cache : {"active_file", "inactive_file", "slab_reclaimable"})
    *used -= std::min(*used, read_keyed_number(stat, prefix + cache).value_or(0));
  return limit - std::min(limit, *used);
}

// The index of the group with the lowest quota.
std::optional<std::size_t> find_cpu_limit(const Hierarchy& cpu) {
  std::optional<std::size_t> tightest;
  double lowest = 0;
  for (std::size_t i = 0; i < cpu.groups.size(); ++i) {
    const Path& group = cpu.groups[i];
    const auto quota = read_cgroup_number(group / (cpu.is_v2 ? "cpu.max" : "cpu.cfs_quota_us"));
    if (!quota) continue;
    const auto period = cpu.is_v2 ? read_cgroup_number(group / "cpu.max", 1)
                                  : read_cgroup_number(group / "cpu.cfs_period_us");
    if (period.value_or(0) == 0) continue;
    const double cpus = static_cast<double>(*quota) / static_cast<double>(*period);
    if (tightest && cpus > lowest) continue;
    lowest = cpus;
    tightest = i;
  }
  return tightest;
}

bool is_pinned_to_cpus(const Path& root, const Hierarchy& cpuset) {
  if (cpuset.groups.empty()) return false;
  const std::string online = read_kernel_file(root / "sys/devices/system/cpu/online");
  return !online.empty() && std::ranges::any_of(cpuset.groups, [&](const Path& group) {
    const std::string cpus =
        read_kernel_file(group / (cpuset.is_v2 ? "cpuset.cpus.effective" : "cpuset.cpus"));
    return !cpus.empty() && cpus != online;
  });
}

// Version 1 counts the usage in another controller, which can be mounted separately.
std::optional<Duration> read_cpu_demand(const Hierarchy& cpu, const Hierarchy& accounts,
                                        std::size_t level) {
  const Path stat = cpu.groups[level] / "cpu.stat";
  if (cpu.is_v2) {
    const auto used = read_keyed_number(stat, "usage_usec");
    if (!used) return std::nullopt;
    return microseconds(*used + read_keyed_number(stat, "throttled_usec").value_or(0));
  }
  if (level >= accounts.groups.size()) return std::nullopt;
  const auto used = read_cgroup_number(accounts.groups[level] / "cpuacct.usage");
  if (!used) return std::nullopt;
  return nanoseconds(*used + read_keyed_number(stat, "throttled_time").value_or(0));
}

}  // namespace

CgroupUse read_cgroup_use(const Path& root) {
  const std::string memberships = read_kernel_file(root / "proc/self/cgroup");
  const std::string mounts = read_kernel_file(root / "proc/self/mountinfo");
  const auto find = [&](std::string_view controller) {
    return find_hierarchy(root, memberships, mounts, controller);
  };
  CgroupUse use;
  const Hierarchy memory = find("memory");
  for (const Path& group : memory.groups) {
    if (const auto bytes = read_free_memory(group, memory.is_v2))
      use.free_memory_bytes = std::min(*bytes, use.free_memory_bytes.value_or(*bytes));
  }
  const Hierarchy cpu = find("cpu");
  if (cpu.groups.empty()) return use;
  const auto limited = find_cpu_limit(cpu);
  if (!limited && !use.free_memory_bytes && !is_pinned_to_cpus(root, find("cpuset"))) return use;
  const std::size_t level = limited.value_or(cpu.groups.size() - 1);
  use.cpu_group = cpu.groups[level];
  use.cpu_demand = read_cpu_demand(cpu, find("cpuacct"), level);
  return use;
}

std::optional<std::uint64_t> read_keyed_number(const Path& file, std::string_view key) {
  const std::string text = read_kernel_file(file);
  for (const std::string_view line : split_at(text, '\n')) {
    const auto words = go::fields(line);
    if (words.size() >= 2 && words[0] == key) return whole_number(words[1]);
  }
  return std::nullopt;
}

}  // namespace dkron::agent
