// The servers of the group, as /v1/peers and `dkron raft list-peers` show them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/time.h"

namespace dkron::model {

struct RaftServer {
  std::string id;
  std::string node_name;  // "(unknown)" when it is no member.
  std::string address;
  bool is_leader = false;
  bool is_voter = false;
  std::string protocol;
  // Beyond the original's fields.
  std::string member_status;  // Of gossip: "alive", "failed" ...; "" when it is no member.
  // Told by the leader only, of the others.
  std::optional<std::uint64_t> lag_entries;  // Behind the leader's log.
  std::optional<Duration> silent_for;        // Since the leader heard of it; nullopt: never.
};
struct RaftConfiguration {
  std::vector<RaftServer> servers;
  std::uint64_t index = 0;
  std::string answered_by;
  std::string why_no_leader;            // A sentence for people; "" when there is one.
  std::vector<std::string> recoveries;  // That the state has gone through; a sentence each.
};

std::string to_json(const RaftConfiguration& configuration);

}  // namespace dkron::model
