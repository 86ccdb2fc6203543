// MemberMemory: remembers on disk who the members were, so that a restarted node finds them again.
//
// Keeps Serf's snapshot file (gossip/serf/snapshot.h), which blocks, on a worker: news is gathered
// and written at most twice a second, one batch at a time. Losing the last moment is harmless. A
// node that leaves for good forgets its cluster, so that it can be given to another. Main loop's
// thread.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "coordination/gossip/serf/snapshot.h"
#include "lib/base/task_loop.h"

namespace dkron::cluster {

class MemberMemory {
 public:
  // Members whose news wait; those of further ones are dropped. As many as gossip knows.
  static constexpr std::size_t kMaxNews = 32'768;

  // Reads what an earlier life left. An unreadable file is an empty one, with a warning: it is only
  // a memory.
  static std::unique_ptr<MemberMemory> open(TaskLoop& loop, Workers& workers, const Path& path);

  // The members that were alive, in no particular order.
  std::vector<gossip::Endpoint> remembered(const std::set<std::string>& except) const;
  gossip::Serf::Clocks clocks() const;

  void record(const gossip::MemberEvent& event, const gossip::Serf::Clocks& clocks);
  // For good: nothing is recorded behind it. `done` when that is on disk, or cannot be.
  void forget(Task done);

 private:
  MemberMemory(TaskLoop& loop, Workers& workers, std::unique_ptr<gossip::Snapshot> snapshot);
  void write_later();
  void write();

  TaskLoop& loop_;
  Workers& workers_;
  std::shared_ptr<gossip::Snapshot> snapshot_;  // A worker's while `is_writing_`. Null: no memory.
  gossip::SnapshotRecords restored_;
  // Not written yet: the last event of each member, so that a disk that hangs costs no more.
  std::map<std::string, gossip::MemberEvent> news_;
  gossip::Serf::Clocks clocks_{};
  bool is_writing_ = false;
  bool must_forget_ = false;
  Task forgotten_;  // To be called when that is done.
  std::unique_ptr<Timer> timer_;
  std::shared_ptr<char> alive_token_ = std::make_shared<char>();  // Guards late answers.
};

}  // namespace dkron::cluster
