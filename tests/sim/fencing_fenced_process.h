// FencedProcess: a fenced server in the fencing simulation. It follows agent::FencedDaemon, and
// runs the product's EpochWatch without Raft or gossip. One thread.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coordination/recover/online/epoch_watch.h"
#include "fencing_process.h"

namespace dkron::sim {

class FencedProcess final : public FencingProcess {
 public:
  FencedProcess(FencingWorld& world, FencingHost& host);

  rpc::Standing standing() const override;

 private:
  rpc::Standing on_standing(const rpc::Standing& asker) override;
  recover::SurveyTargets survey_targets() const override;
  std::optional<recover::Reset> way_to_rejoin() const override;
  void on_later_epoch(const rpc::Standing& later);

  const recover::Inspection log_;
  std::set<std::string> callers_;
  std::optional<Duration> leader_seen_at_;
  recover::EpochWatch watch_;
};

}  // namespace dkron::sim
