// SimIo: libraft's disk and network as one life of a simulated server has them.
//
// Fulfils what raft_uv does of the interface: requests are answered later and never from inside of
// the call; at the end all are answered, those that wait with RAFT_CANCELED. Every call into
// libraft goes through the `run` of its owner, who then gives libraft its turn.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "sim_disk.h"
#include "sim_network.h"
#include "storage/raft/libraft.h"

namespace dkron::sim {

class SimIo final : public Receiver {
 public:
  // Runs the task on the raft thread of this life after so long, or never.
  using Run = std::function<void(Duration, Task)>;
  SimIo(SimTime& time, Random& random, SimDisk& disk, SimNetwork& network, std::string name,
        Run run);
  ~SimIo() override;
  SimIo(const SimIo&) = delete;
  SimIo& operator=(const SimIo&) = delete;

  struct raft_io* raw() { return &io_; }
  void update_capacity() { io_.capacity = disk_.capacity_kib(); }
  void receive(std::shared_ptr<const Message> message) override;

 private:
  static SimIo& of(struct raft_io* io) { return *static_cast<SimIo*>(io->impl); }
  void fill();
  int load(raft_term* term, raft_id* voted_for, struct raft_snapshot** snapshot,
           raft_index* start_index, struct raft_entry** entries, std::size_t* n_entries) const;
  int bootstrap(const struct raft_configuration& configuration);
  void append(struct raft_io_append* request, const struct raft_entry* entries, unsigned n,
              raft_io_append_cb cb);
  void truncate(raft_index index);
  void send(struct raft_io_send* request, const struct raft_message& message, raft_io_send_cb cb);
  void snapshot_put(unsigned trailing, struct raft_io_snapshot_put* request,
                    const struct raft_snapshot& snapshot, raft_io_snapshot_put_cb cb);
  void snapshot_get(struct raft_io_snapshot_get* request, raft_io_snapshot_get_cb cb);
  void tick();
  void close(raft_io_close_cb cb);
  void hand_over(const Message& message);

  // A request that waits: how it is answered.
  using Answer = std::function<void(int status)>;
  std::uint64_t wait(Answer answer);
  void answer(std::uint64_t number, int status);

  SimTime& time_;
  Random& random_;
  SimDisk& disk_;
  SimNetwork& network_;
  const std::string name_;
  const Run run_;
  struct raft_io io_ = {};
  raft_id id_ = 0;
  std::string address_;
  raft_io_tick_cb tick_cb_ = nullptr;
  raft_io_recv_cb receive_cb_ = nullptr;
  Duration tick_period_{0};
  bool is_closing_ = false;
  std::map<std::uint64_t, Answer> waiting_;
  std::uint64_t numbers_ = 0;
  raft_index next_append_ = 1;
};

}  // namespace dkron::sim
