// The world of the fencing simulation, and FencingHost: what outlives the process of a server.
//
// A host stands in for the data directory. It changes its disk in one atomic step, which may fail,
// and then starts the kind of process that the disk calls for.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "coordination/recover/online/transition.h"
#include "fencing_witness.h"
#include "lib/base/scratch.h"
#include "sim_network.h"

namespace dkron::sim {

class FencingProcess;
class RaftProcess;
struct FencingWorld;

class FencingHost {
 public:
  FencingHost(FencingWorld& world, std::string name);
  ~FencingHost();

  void start(const recover::Transition& transition = {});
  // Also cancels a transition that has not reached the disk.
  void crash();
  // After a delay, ends the process, carries out the transition and starts the next process.
  void replace_process(recover::Transition transition);

  const std::string& name() const { return name_; }
  bool is_down() const { return is_down_; }
  FencingProcess* process() const { return process_.get(); }  // Also null during a transition.
  RaftProcess* raft_process() const;                          // Also null while it is fenced.
  std::optional<std::uint64_t> epoch() const;                 // Nullopt while it is empty.
  const Path& directory() const { return directory_->path(); }

  SimDisk disk;
  std::optional<recover::Fence> fence;
  recover::JoinTarget join_target;
  std::string transition_error;
  Duration failure_noticed_at{0};  // By the gossip of the others.

 private:
  void end_process();
  void later(Task task);
  Result<void> carry_out(const recover::Transition& transition);
  Result<void> recover(recover::Order order);
  void find_informed_server();

  FencingWorld& world_;
  const std::string name_;
  const std::unique_ptr<Scratch> directory_;  // Only for raft/left-behind, which EpochGuard reads.
  std::unique_ptr<FencingProcess> process_;
  bool is_down_ = true;
  std::uint64_t crashes_ = 0;
};

struct FencingWorld {
  explicit FencingWorld(std::uint64_t seed) : random(seed) {}
  Duration any(Duration most) { return any_duration(random, microseconds(100), most); }
  FencingHost& host_at(const std::string& address) {
    return hosts.at(address.substr(0, address.find(':')));
  }

  SimTime time;
  SeededRandom random;
  SimClock clock{time};
  Faults faults;
  SimNetwork network{time, random};
  FencingWitness witness{time};
  Duration rpc_delay{0};  // The longest, in each direction.
  Duration gossip_interval{0};
  std::function<void(FencingHost&)> on_transition;
  std::map<std::string, FencingHost> hosts;
};

}  // namespace dkron::sim
