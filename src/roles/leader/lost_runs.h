// LostRuns: asks nodes that have returned whether their lost attempts ever started.
//
// The state lists the lost attempts that no node has reported as started (lost_attempts.h). A node
// whose journal lacks the start promises never to start the attempt. That proof is committed as the
// attempt's late result, and the apply rules decide what becomes of its scheduled time. A node
// gives the same response again, so a new leader just starts over. Main loop's thread.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "coordination/cluster/peer_table.h"
#include "coordination/rpc/client/client.h"
#include "core/runner/engine/term.h"
#include "core/runner/services.h"

namespace dkron::leader {

class LostRuns {
 public:
  // The requests of one round. The other attempts follow in the next rounds.
  static constexpr std::size_t kAttemptsPerNode = 64;
  static constexpr std::size_t kAttemptsPerRound = 1'024;
  // After this time the node is no longer asked, and the attempt stays lost.
  static constexpr Duration kMaxAge = hours(7 * 24);
  // The pause before the next round: after a change, after an error, and otherwise.
  static constexpr Duration kShortPause = milliseconds(50);
  static constexpr Duration kErrorPause = seconds(1);
  static constexpr Duration kIdlePause = hours(1);

  LostRuns(runner::Services services, const cluster::PeerTable& peers, rpc::RunClient& client);

  void start();
  void stop();

  void on_change(const state::AttemptFinished& change);
  void on_peer_change(const std::string& name);

 private:
  struct Round {
    Instant started_at;
    std::size_t open_steps = 0;  // Zero between rounds. Reading the attempts is the first.
    bool has_failed = false;
  };

  bool can_ask(const std::string& node) const;
  void start_round_soon();
  void schedule_round(Duration pause);
  void start_round();
  void ask_nodes(const std::vector<store::LostAttempt>& attempts);
  void settle(const store::LostAttempt& attempt, bool never_started);
  void end_step(bool has_failed);

  runner::Services services_;
  const cluster::PeerTable& peers_;
  rpc::RunClient& client_;
  bool is_due_ = false;  // Something has changed since the last round began.
  Round round_;
  runner::Term term_{services_};
};

}  // namespace dkron::leader
