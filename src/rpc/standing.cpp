#include "rpc/standing.h"

namespace dkron::rpc {

v1::ServerStanding to_message(const Standing& standing) {
  v1::ServerStanding message;
  message.set_node_name(standing.node_name);
  message.set_is_waiting(standing.is_waiting);
  message.set_digest(standing.digest);
  message.set_last_term(standing.last_term);
  message.set_last_index(standing.last_index);
  message.set_cluster_id(standing.cluster_id);
  message.set_recovery_epoch(standing.recovery_epoch);
  message.set_gives_way(standing.gives_way);
  message.set_has_leader(standing.has_leader);
  message.set_max_cluster_version(standing.max_cluster_version);
  message.set_address(standing.address);
  for (const LedPeriod& period : standing.led) {
    auto& led = *message.add_led();
    led.set_from(period.from);
    led.set_until(period.until);
  }
  return message;
}

Standing to_standing(const v1::ServerStanding& message) {
  Standing standing;
  standing.node_name = message.node_name();
  standing.max_cluster_version = message.max_cluster_version();
  standing.is_waiting = message.is_waiting();
  standing.digest = message.digest();
  standing.last_term = message.last_term();
  standing.last_index = message.last_index();
  standing.cluster_id = message.cluster_id();
  standing.recovery_epoch = message.recovery_epoch();
  standing.gives_way = message.gives_way();
  standing.has_leader = message.has_leader();
  standing.address = message.address();
  for (const auto& period : message.led()) standing.led.push_back({period.from(), period.until()});
  return standing;
}

}  // namespace dkron::rpc
