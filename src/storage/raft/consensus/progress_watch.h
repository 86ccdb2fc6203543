// ProgressWatch: notices replication that has work to do and does not advance.
//
// It sets Status::cannot_commit and Status::Follower::is_stuck, and logs their changes. A server
// that lags but advances is not stuck, and neither is one with nothing to replicate. It also sets
// Status::is_behind. Owned by Core; raft thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <unordered_map>
#include <utility>

#include "storage/raft/node.h"

namespace dkron::raft {

class ProgressWatch {
 public:
  static constexpr Duration kLimit = seconds(5);
  static constexpr Duration kLagLimit = seconds(2);

  // The bytes that the running snapshot transfer to this server has sent; 0 without one.
  using SentBytes = std::function<std::uint64_t(std::uint64_t server_id)>;
  explicit ProgressWatch(SentBytes sent_bytes) : sent_bytes_(std::move(sent_bytes)) {}

  // What Status does not contain.
  struct Facts {
    Duration now{0};  // Steady time.
    std::uint64_t stored_index = 0;
    std::uint64_t leader_commit = 0;  // Of a follower.
    bool lacks_space = false;         // Of a leader: too many followers have a full disk.
  };
  void update(const Facts& facts, Status* status);

 private:
  struct Progress {
    // Returns whether is_stuck has changed.
    bool update(Duration now, std::uint64_t new_index, bool is_waiting);

    std::uint64_t index = 0;
    std::optional<Duration> waiting_since;
    bool is_stuck = false;
  };
  struct Peer {
    Progress log;
    std::uint64_t sent_bytes = 0;
    Duration sampled_at{0};
  };

  void update_commit(const Facts& facts, Status* status);
  void update_lag(const Facts& facts, Status* status);
  void update_follower(Duration now, const Status& status, Status::Follower* follower);

  const SentBytes sent_bytes_;
  Progress commit_;
  std::optional<Facts> awaited_;           // The leader's commit index at one moment.
  std::optional<Duration> current_as_of_;  // All that was committed by then has been applied.
  std::unordered_map<std::uint64_t, Peer> peers_;
};

}  // namespace dkron::raft
