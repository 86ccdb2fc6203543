// RegionKeeper: the leader's duty to admit standbys, record their lag, and keep the votes in the
// active region. It derives each step of a switch from the replicated state, so any leader can
// continue one; see docs/internals/regions.md. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "coordination/cluster/peer_table.h"
#include "core/runner/engine/term.h"
#include "core/state/cluster/regions.h"
#include "storage/raft/node.h"

namespace dkron::cluster {

// A server with more lag is not current.
inline constexpr Duration kStandbyLagLimit = seconds(5);

// Why this server of another region cannot be added to `regions`; empty if it can.
std::string why_not_standby(const Peer& server, const store::Regions& regions);

struct RegionStep {
  enum class Kind : std::uint8_t { Promote, Demote, Transfer, Complete };
  Kind kind = Kind::Promote;
  std::string server{};
};

// `status` is the leader's, and `now` is steady time.
std::optional<RegionStep> next_region_step(const store::Regions& regions,
                                           const raft::Status& status, Duration now);

class RegionKeeper {
 public:
  static constexpr Duration kHeartbeat = seconds(1);
  static constexpr Duration kTick = milliseconds(50);

  struct Services {
    TaskLoop& loop;
    const Clock& clock;
    raft::Node& raft;
    const PeerTable& peers;
    std::function<void(raft::Command, raft::ProposeCallback)> propose;
    std::function<void(raft::Node::OnDone)> transfer_leadership;  // To any other voter.
  };

  explicit RegionKeeper(Services services);
  void start();
  void stop();

 private:
  void tick();
  store::Regions observe(const raft::Status& status) const;
  void update(const store::Regions& observed, bool completes_switch);
  void perform(const RegionStep& step);

  struct Progress {
    std::map<std::uint64_t, Instant> commits;  // When each index was last the commit index.
    std::set<std::string> promoting;
    bool is_changing = false;
    bool is_updating = false;
    Duration next_update_at{0};
    Duration next_step_at{0};
  };

  const Services services_;
  runner::Term term_{services_.loop};
  Progress progress_;  // Of the current term.
};

}  // namespace dkron::cluster
