// The table of replicated commands: for each kind, how it is applied, the cluster version that it
// needs, and whether clients may submit it as a Write. Thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/state/commands.h"
#include "core/state/features.h"
#include "core/state/write.h"
#include "lib/base/time.h"
#include "lib/base/time_zone.h"
#include "storage/store/store.h"

namespace dkron::state {

class Applier;

// What an apply rule must not depend on is decided by the leader and written into the command.
struct PrepareContext {
  const store::Reader& reader;
  Instant now;
  const TimeZone& server_zone;
  std::string by;  // The client, as it is recorded.
};

struct CommandInfo {
  Kind kind{};
  std::string_view name;
  ClusterVersion since = kFirstClusterVersion;
  Result<raft::Outcome> (*apply)(Applier& applier, std::string_view payload) = nullptr;
  // Checks a client's payload and completes it, on a worker thread of the leader. If the apply rule
  // then refuses the command with Conflict, the state has changed in between, and the leader
  // prepares it again. Null: clients cannot submit this kind.
  Result<std::string> (*prepare)(const PrepareContext& context, std::string_view payload) = nullptr;

  bool is_client_write() const { return prepare != nullptr; }
};

// Null when this build does not know the kind.
const CommandInfo* find_command(Kind kind);

Requirement requirement_of(Kind kind);
Requirement requirement_of(const Write& write);
// Of a transaction, the highest requirement of its steps.
Requirement requirement_of(const raft::Command& command);

}  // namespace dkron::state
