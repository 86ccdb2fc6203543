// Meter: takes the times of what libraft does with disk and network, for an Observer.
//
// Guards tells it what passes through libraft's raft_io. An answer names no request, so what a
// server was sent last and has not answered is remembered here. Owned by Core, which has one only
// when somebody observes; raft thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <unordered_map>

#include "lib/base/clock.h"
#include "storage/raft/libraft.h"
#include "storage/raft/observer.h"

namespace dkron::raft {

class Meter {
 public:
  // A request that got no answer for so long is lost, and the next one counts.
  static constexpr Duration kAnswerLimit = seconds(10);

  Meter(Observer& observer, const Clock& clock) : observer_(observer), clock_(clock) {}
  Meter(const Meter&) = delete;
  Meter& operator=(const Meter&) = delete;

  // Calls `write`, the append of the raft_io below, and waits for its callback.
  using Append = decltype(raft_io::append);
  int append(struct raft_io* io, Append write, struct raft_io_append* request,
             const struct raft_entry* entries, unsigned count, raft_io_append_cb callback);
  void on_send(const struct raft& raft, const struct raft_message& message);
  // A message has come, and libraft may see it between begin() and end().
  void on_arrival(const struct raft_message& message);
  void begin(const struct raft_message& message);
  void end();

 private:
  struct Writing;
  struct Sent {
    Duration at{0};
    std::uint64_t last_index = 0;  // That the server has when it has done it.
  };
  struct Peer {
    std::string node_name;
    std::optional<Sent> heartbeat;
    std::optional<Sent> entries;
    std::optional<Sent> snapshot;
    std::optional<Sent> vote;
    bool is_pre_vote = false;
  };
  struct Asked {
    Observer::Work what;
    Duration at{0};
  };

  Peer* find_peer(const struct raft& raft, raft_id id);
  void remember(std::optional<Sent>* sent, std::uint64_t last_index) const;
  void on_answer(Peer& peer, const struct raft_append_entries_result& answer);

  Observer& observer_;
  const Clock& clock_;
  std::unordered_map<raft_id, Peer> peers_;
  std::optional<Asked> at_once_;  // What libraft is handling, and answers while it does.
  std::optional<Asked> later_;    // What has to be written before it is answered.
};

}  // namespace dkron::raft
