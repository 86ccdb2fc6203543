// The name of this machine, as gethostname(2) tells it; empty when it does not.
#pragma once

#include <unistd.h>

#include <array>
#include <string>

namespace dkron {

inline std::string host_name() {
  std::array<char, 256> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "";
}

}  // namespace dkron
