#include "agent/metrics/load_meter.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>

namespace dkron::agent {

cluster::MachineLoad LoadMeter::sample() {
  const CgroupUse use = read_cgroup_use(root_);
  update_average(use);
  cluster::MachineLoad load{.free_memory_bytes = use.free_memory_bytes};
  // A limit can be higher than what the machine has left.
  if (const auto kibibytes = read_keyed_number(root_ / "proc/meminfo", "MemAvailable:"))
    load.free_memory_bytes =
        std::min(*kibibytes * 1024, use.free_memory_bytes.value_or(UINT64_MAX));
  double average = average_.value_or(0);
  if (!use.cpu_demand) {
    const auto text = read_file(root_ / "proc/loadavg", 256);
    if (!text) return load;
    average = std::strtod(text->c_str(), nullptr);
  }
  load.load_hundredths = static_cast<std::uint32_t>(std::lround(average * 100));
  return load;
}

void LoadMeter::update_average(const CgroupUse& use) {
  const CgroupUse before = std::exchange(previous_, use);
  const Duration now = clock_.steady();
  const double elapsed = to_seconds(now - std::exchange(previous_at_, now));
  if (!use.cpu_demand || !before.cpu_demand || use.cpu_group != before.cpu_group ||
      *use.cpu_demand < *before.cpu_demand)
    return average_.reset();
  if (elapsed <= 0) return;
  const double cpus = to_seconds(*use.cpu_demand - *before.cpu_demand) / elapsed;
  average_ = std::lerp(cpus, average_.value_or(cpus), std::exp(-elapsed / 60));
}

}  // namespace dkron::agent
