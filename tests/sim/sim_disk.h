// SimDisk: what a server has of raft on its disk, and what is on the way there.
//
// Term, vote and the identity are durable at once, as libraft demands. Entries, truncations and
// snapshots are written in order, later; a crash leaves a prefix of what was on the way, which
// chance chooses. A full disk says so by its capacity, and may finish nothing until there is room.
// Outlives the lives of its server.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sim_time.h"
#include "storage/raft/identity.h"

namespace dkron::sim {

struct DiskEntry {
  std::uint64_t term = 0;
  int type = 0;
  std::string bytes;
};

struct DiskSnapshot {
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  std::uint64_t configuration_index = 0;
  std::string configuration;  // As libraft encodes it.
  std::string data;
};

class SimDisk {
 public:
  static constexpr unsigned short kCapacityKib = 16384;

  SimDisk(SimTime& time, Random& random) : time_(time), random_(random) {}
  SimDisk(const SimDisk&) = delete;
  SimDisk& operator=(const SimDisk&) = delete;

  // Hears of each entry that becomes durable.
  std::function<void(std::uint64_t index, const DiskEntry& entry)> on_stored;

  // Durable.
  std::uint64_t term = 0;
  std::uint64_t voted_for = 0;
  std::optional<raft::StoredIdentity> identity;
  std::uint64_t acknowledged = 0;
  std::uint64_t committed = 0;
  std::uint64_t first_index() const { return first_; }
  const std::deque<DiskEntry>& entries() const { return entries_; }
  const std::optional<DiskSnapshot>& snapshot() const { return snapshot_; }
  std::uint64_t last_index() const { return first_ + entries_.size() - 1; }
  bool is_pristine() const { return term == 0 && entries_.empty() && !snapshot_; }
  // The first log of a group, durable at once.
  void found(DiskEntry entry);

  // In the order of the calls; `done` is called when it is durable.
  void append(std::uint64_t index, std::vector<DiskEntry> entries, Task done);
  void truncate(std::uint64_t from);
  // A snapshot that replaces the log.
  void install(DiskSnapshot snapshot, Task done);
  // A snapshot of what the log holds, of which `trailing` entries stay. Not held up by appends.
  void put(DiskSnapshot snapshot, std::uint64_t trailing, Task done);

  // The machine loses its power: what is on the way stays or not, and nobody hears of it.
  void crash();
  // Everything on the way becomes durable, and nobody hears of it.
  void settle();
  void wipe();
  // Replaces everything with what is durable on `other`.
  void copy_from(const SimDisk& other);

  void set_latency(Duration most) { latency_ = most; }
  // `is_stuck`: what is to be written waits until there is room.
  void set_full(bool is_full, bool is_stuck);
  unsigned short capacity_kib() const { return is_full_ ? 0 : kCapacityKib; }

 private:
  struct Write {
    enum class Kind { Append, Truncate, Install };
    Kind kind = Kind::Append;
    std::uint64_t index = 0;
    std::vector<DiskEntry> entries;
    DiskSnapshot snapshot;
    Task done;
  };
  struct Put {
    DiskSnapshot snapshot;
    std::uint64_t trailing = 0;
    Task done;
  };
  void work();
  void finish(std::size_t count);
  void perform(Write& write);
  void store(std::uint64_t index, DiskEntry entry);
  void perform(Put& put);
  Duration any_latency();

  SimTime& time_;
  Random& random_;
  std::uint64_t first_ = 1;
  std::deque<DiskEntry> entries_;
  std::optional<DiskSnapshot> snapshot_;
  std::deque<Write> writes_;
  std::deque<Put> puts_;
  bool is_writing_ = false;
  std::uint64_t life_ = 1;  // Ends with a crash; tells what was on the way before it.
  Duration latency_ = milliseconds(3);
  bool is_full_ = false;
  bool is_stuck_ = false;
};

}  // namespace dkron::sim
