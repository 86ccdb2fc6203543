// What the servers of a simulation have committed: the entries with commands, as the first server
// that applied each of them saw it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "report.h"
#include "storage/raft/node.h"

namespace dkron::sim {

struct Entry {
  std::uint64_t index = 0;  // Of the raft log, which holds others between them.
  std::vector<raft::Command> commands;
  std::vector<raft::Outcome> outcomes;  // Of the witness; every server must agree.
};

template <class Message>
Message decode(const std::string& payload) {
  Message message;
  if (!message.ParseFromString(payload)) fail_simulation("a committed command cannot be decoded");
  return message;
}

std::vector<raft::CommandView> views_of(const Entry& entry);
bool same_outcomes(const std::vector<raft::Outcome>& a, const std::vector<raft::Outcome>& b);

}  // namespace dkron::sim
