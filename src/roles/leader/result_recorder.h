// ResultRecorder: records the start and the result of an attempt in the replicated state.
//
// A result first passes through the processors of its job. Recording is idempotent, because a node
// delivers a result again until it knows of the commit. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "coordination/cluster/peer_table.h"
#include "coordination/rpc/calls.h"
#include "core/runner/services.h"

namespace dkron::leader {

class ResultRecorder {
 public:
  using OnRecorded = rpc::ServerService::OnResult;
  // See Processing::process().
  using Process = std::function<void(std::uint64_t uid, model::Execution,
                                     std::function<void(model::Execution)> done)>;

  ResultRecorder(runner::Services services, const cluster::PeerTable& peers, std::string node_name,
                 Process process)
      : services_(std::move(services)),
        peers_(peers),
        node_name_(std::move(node_name)),
        process_(std::move(process)) {}

  void record_start(std::uint64_t uid, const model::Execution& execution, rpc::OnDone done,
                    bool may_linger = true);
  // For Dkron 4, which identifies a job by its name only.
  void record_start(const model::Execution& execution, rpc::OnDone done);
  // NotFound: the job no longer exists.
  void record_result(rpc::RunResult&& result, OnRecorded done);

 private:
  Result<std::uint64_t> find_uid(const std::string& job_name) const;
  void translate_result(std::uint64_t uid, model::Execution execution, const OnRecorded& done);
  void process_result(std::uint64_t uid, model::Execution&& execution, OnRecorded done);
  void propose_result(std::uint64_t uid, model::Execution&& execution, OnRecorded done);

  runner::Services services_;
  const cluster::PeerTable& peers_;
  const std::string node_name_;
  const Process process_;
};

}  // namespace dkron::leader
