// A survey of the servers of a cluster: which ones are reachable, and whether any has a leader.
//
// It asks every known server directly, and then those that the responses name. It also asks the
// other members which servers they can reach, because a leader may be cut off from this server
// only. Main loop's thread.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "coordination/rpc/recovery_calls.h"

namespace dkron::recover {

// A server that gossip does not report as alive gets the shorter time to respond.
inline constexpr Duration kSurveyTimeout = milliseconds(2'500);
inline constexpr Duration kSurveyShortTimeout = seconds(1);
// Of the servers, and of the members, that one survey asks.
inline constexpr std::size_t kSurveyLimit = 64;

struct SurveyTargets {
  std::vector<std::string> live_servers{};  // RPC addresses, like the next two.
  std::vector<std::string> other_servers{};
  std::vector<std::string> members{};  // Asked for the servers that they can reach.
};

struct Survey {
  std::vector<rpc::Standing> reachable;         // This server first, and each server once.
  std::vector<rpc::Standing> indirect;          // As other members reported them.
  std::map<std::string, std::string> errors{};  // Why a server did not respond, by its address.
  std::vector<std::string> silent{};  // The names of servers that ignored a gossip ping meanwhile.
};

void take_survey(rpc::RecoveryClient& client, const rpc::Standing& own,
                 const SurveyTargets& targets, std::function<void(Survey)> done);

// The response of any node to a survey: the standings of those of `servers` that respond to it.
void probe_servers(rpc::RecoveryClient& client, const std::vector<std::string>& servers,
                   rpc::OnStandings done);

}  // namespace dkron::recover
