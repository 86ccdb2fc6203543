// The health findings that have been sent and have not cleared (proto/findings.proto).
// cluster::FindingAnnouncer decides when they change. Pure functions, apart from the apply rule.
#pragma once

#include <cstddef>
#include <string_view>

#include "core/state/changes.h"
#include "findings.pb.h"
#include "storage/raft/node.h"

namespace dkron::state {

class Txn;
using FindingUpdate = store::AnnounceFindingsCommand::Update;

inline constexpr std::string_view kAnnouncedFindingsKey = "m/findings";
inline constexpr int kAnnouncedFindingsLimit = 1'000;
inline constexpr int kFindingUpdatesPerCommand = 64;
inline constexpr std::size_t kFindingUpdateLimitBytes = 16'384;

const store::AnnouncedFinding* find_announced(const store::AnnouncedFindings& announced,
                                              std::string_view key);
// Returns false if the list was already in that state.
bool update_announced(const FindingUpdate& update, store::AnnouncedFindings* announced);
Alert make_finding_alert(const FindingUpdate& update, Instant at);

Result<raft::Outcome> apply_announce_findings(Txn& txn,
                                              const store::AnnounceFindingsCommand& command);

}  // namespace dkron::state
