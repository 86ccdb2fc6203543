// The nodes that a running server asks before it plans a recovery.
#pragma once

#include <vector>

#include "coordination/cluster/peer_table.h"
#include "coordination/recover/online/epoch_guard.h"
#include "coordination/recover/online/survey.h"

namespace dkron::cluster {

recover::SurveyTargets survey_targets(const PeerTable& peers, const recover::EpochGuard& guard,
                                      const std::vector<raft::Server>& rejected_members);

}  // namespace dkron::cluster
