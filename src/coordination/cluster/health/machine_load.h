// MachineLoad: how busy the machine of a node is, as far as that is known. A plain value.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace dkron::cluster {

struct MachineLoad {
  std::optional<std::uint32_t> load_hundredths{};  // Of the one-minute load average.
  std::optional<std::uint64_t> free_memory_bytes{};
};
using MachineLoads = std::map<std::string, MachineLoad>;  // By node.

}  // namespace dkron::cluster
