// The history checksum: equal for two states only if they have applied the same entries.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "lib/base/checksum.h"
#include "storage/raft/node.h"
#include "storage/store/keys.h"

namespace dkron::state {

inline std::uint64_t history_after(std::uint64_t history, std::uint64_t index,
                                   std::span<const raft::CommandView> commands) {
  std::string sums;
  for (const std::uint64_t number : {history, index}) store::keys::append_u64(&sums, number);
  for (const raft::CommandView& command : commands) {
    store::keys::append_u64(&sums, command.kind);
    store::keys::append_u64(&sums, checksum64(command.payload));
  }
  return checksum64(sums);
}

}  // namespace dkron::state
