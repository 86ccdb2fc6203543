// FencedProcess: a fenced server in the fencing simulation, which runs the product's FencedRole.
#pragma once

#include "coordination/recover/online/fenced_role.h"
#include "fencing_process.h"
#include "sim_raft.h"

namespace dkron::sim {

class FencedProcess final : public FencingProcess {
 public:
  FencedProcess(FencingWorld& world, FencingHost& host, const recover::Fence& fence)
      : FencingProcess(world, host),
        role_(recovery_process(store_), fence, standing_of(inspect_disk(host.disk)),
              inspect_disk(host.disk).configuration) {
    role_.start();
  }

  rpc::Standing standing() const override { return role_.standing(); }

 private:
  static rpc::Standing standing_of(const recover::Inspection& log) {
    rpc::Standing own;
    own.node_name = log.node_name;
    own.last_term = log.last_term;
    own.last_index = log.last_index;
    own.cluster_id = log.cluster_id;
    own.recovery_epoch = log.recovery_epoch;
    own.address = SimRaft::address_of(log.node_name);
    return own;
  }
  rpc::Standing on_standing(const rpc::Standing& asker) override {
    return role_.on_standing(asker);
  }
  recover::OnlineRecovery& online() override { return role_.online(); }

  store::MemoryStore store_;
  recover::FencedRole role_;
};

}  // namespace dkron::sim
