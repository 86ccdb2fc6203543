// NodeCalls: the gRPC calls that every node serves, agents and servers alike. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "coordination/rpc/calls.h"
#include "roles/node/own_runs.h"

namespace dkron::node {

class NodeCalls final : public rpc::NodeService {
 public:
  // `leave` answers at once and takes the node down behind the answer.
  NodeCalls(OwnRuns& own, std::function<void(bool force, rpc::OnDone)> leave)
      : own_(own), leave_(std::move(leave)) {}
  void run(rpc::RunRequest request, std::shared_ptr<rpc::RunStream> stream) override {
    own_.order(request, std::move(stream));
  }
  void leave(bool force, rpc::OnDone done) override { leave_(force, std::move(done)); }
  Result<bool> stop_run(const rpc::StopOrder& order) override { return own_.stop(order); }
  void read_output(const model::RunKey& run, std::uint64_t offset, std::uint64_t newest_bytes,
                   OnOutput done) override {
    own_.read_output(run, offset, newest_bytes, std::move(done));
  }
  Result<std::vector<model::KnownRun>> list_runs(Instant since) override {
    return own_.runs().list_known(since);
  }

 private:
  OwnRuns& own_;
  std::function<void(bool, rpc::OnDone)> leave_;
};

}  // namespace dkron::node
