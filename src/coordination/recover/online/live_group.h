// The checks that refuse a recovery while the old cluster has a leader.
//
// They apply until the recovered server has led for the first time, so a rehearsal on a copied data
// directory cannot fence the production cluster. After that the recovery is final. Each check asks
// the old servers at once and blocks for a few seconds, on a loop of its own. Conflict: one of them
// has a leader; the text says what to do.
#pragma once

#include <string>

#include "coordination/rpc/client/client.h"
#include "lib/base/error.h"
#include "lib/base/file.h"

namespace dkron::recover {

struct StartingServer {
  Path data_directory;
  std::string node_name;
  std::string rpc_address;
  rpc::Client::Options::Tls tls;
  bool was_surveyed = false;  // An online recovery has asked the old servers a moment ago.
};

// Before a raft/peers.json is applied: checks the servers that it leaves out.
Result<void> check_before_recovery(const StartingServer& server);

// Finishes an interrupted recovery or performs the one that a raft/peers.json asks for, and checks
// a recovery that is not final. Fails if an earlier start was refused.
Result<void> recover_before_start(const StartingServer& server);

}  // namespace dkron::recover
