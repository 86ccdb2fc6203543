// Whether the leader may call heartbeat-url. Its silence is the only way left to report that
// alerts cannot get out. A pure function.
#pragma once

#include <algorithm>

#include "coordination/cluster/alerts/outbox_status.h"

namespace dkron::cluster {

struct HeartbeatFacts {
  const Findings& findings;
  const OutboxStatus& outbox;
  bool is_scheduler_paused = false;
  bool is_blind = false;  // The leader does not know yet, or cannot read, what it has to report.
};

inline bool may_send_heartbeat(const HeartbeatFacts& facts) {
  const auto stops_it = [](const Finding& finding) {
    return (finding.severity != Severity::Warning || finding.is("nodes_joining")) &&
           finding.is_pressing;
  };
  return std::ranges::none_of(facts.findings, stops_it) && !facts.is_scheduler_paused &&
         !facts.outbox.is_cut_off && !facts.is_blind;
}

}  // namespace dkron::cluster
