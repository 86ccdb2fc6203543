// The replicated commands of all subjects (subject.h): how each is applied and described, the
// cluster version that it needs, and whether clients may submit it as a Write. Thread-safe.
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

class CommandTeller;
class Txn;

// What an apply rule must not depend on is decided by the leader and written into the command.
struct PrepareContext {
  const store::Reader& reader;
  Instant now;
  const TimeZone& server_zone;
  std::string by;  // The client, as it is recorded.
};

// Who causes a command. After an outage, operators must decide about those of users.
enum class Origin { User, Cluster };

struct CommandInfo {
  Kind kind{};
  std::string_view name;
  ClusterVersion since = kFirstClusterVersion;
  Origin origin = Origin::Cluster;
  const google::protobuf::Message* prototype = nullptr;  // An empty payload.
  Result<raft::Outcome> (*apply)(Txn& txn, std::string_view payload) = nullptr;
  // What the command does, for people: `job "backup" created`.
  std::string (*describe)(CommandTeller& teller, std::string_view payload) = nullptr;
  // Checks a client's payload and completes it, on a worker thread of the leader. If the apply rule
  // then refuses the command with Conflict, the state has changed in between, and the leader
  // prepares it again. Null: clients cannot submit this kind.
  Result<std::string> (*prepare)(const PrepareContext& context, std::string_view payload) = nullptr;

  bool is_client_write() const { return prepare != nullptr; }
};

// Null when this build does not know the kind.
const CommandInfo* find_command(Kind kind);

// Applies one command of an entry. If its rule refuses it, nothing of it remains.
Result<raft::Outcome> apply_command(Txn& txn, const raft::CommandView& command);
// Applies a command as a part of another one.
Result<raft::Outcome> apply_step(Txn& txn, const raft::CommandView& command);

Requirement requirement_of(Kind kind);
// Of a transaction, the highest requirement of its steps.
Requirement requirement_of(const raft::Command& command);

}  // namespace dkron::state
