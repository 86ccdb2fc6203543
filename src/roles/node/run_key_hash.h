// RunKeyHash: for unordered containers of runs.
#pragma once

#include <cstddef>
#include <cstdint>

#include "domain/model/execution.h"

namespace dkron::node {

struct RunKeyHash {
  std::size_t operator()(const model::RunKey& key) const noexcept {
    constexpr std::uint64_t kOddMultiplier = 0x9e3779b97f4a7c15;
    return (key.uid * kOddMultiplier + static_cast<std::uint64_t>(key.group)) * kOddMultiplier +
           key.attempt;
  }
};

}  // namespace dkron::node
