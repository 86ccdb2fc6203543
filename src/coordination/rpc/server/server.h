// Server: answers the calls of other nodes over connections that the port hands over.
//
// gRPC's own threads decode and encode; the services of calls.h are called on the main loop. Opens
// no port: the listener of the process (net::Port) sees by the first byte what a connection is for.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "coordination/rpc/peer_trust.h"
#include "coordination/rpc/recovery_calls.h"
#include "lib/base/file.h"
#include "lib/base/task_loop.h"

namespace dkron::auth {
class AuditLog;
class Authenticator;
}  // namespace dkron::auth

namespace dkron::v1 {
class NodeReport;
}

namespace dkron::rpc {

class Server {
 public:
  // Largest message received (gRPC's default, as the original's).
  static constexpr int kMessageLimitBytes = 4 * 1024 * 1024;
  // Open AgentRun streams; more are refused with RESOURCE_EXHAUSTED, as are unary calls beyond
  // kOpenCalls.
  static constexpr std::size_t kOpenRuns = 16'384;
  static constexpr std::size_t kOpenCalls = 4'096;
  // Of the requests of either kind, which stay in memory until they are answered; likewise.
  static constexpr std::size_t kOpenBytes = std::size_t{256} * 1024 * 1024;

  // Without an authenticator, all clients are refused.
  struct Access {
    auth::Authenticator* authenticator = nullptr;
    auth::AuditLog* audit = nullptr;
    Path data_directory{};
  };
  struct Services {
    NodeService& node;
    // Null: an agent, whose Dkron services answer Leave; the rest is UNIMPLEMENTED.
    ServerService* server = nullptr;
    std::string node_name;  // Told to callers, who so know a node of ours.
    RecoveryService* recovery = nullptr;  // Null: its methods are UNIMPLEMENTED.
    // Responds with the standings of the servers that this node can reach.
    std::function<void(OnStandings)> survey = [](const OnStandings& done) { done({}); };
    Access access{};
    std::function<void(v1::NodeReport*)> report_health{};  // Null: UNIMPLEMENTED.
  };
  static Result<std::unique_ptr<Server>> start(TaskLoop& loop, Services services);
  virtual ~Server() = default;  // Ends open calls with UNAVAILABLE.

  // A connected stream socket that has sent nothing that was taken from it; plain HTTP/2.
  virtual void accept(UniqueFd connection, Peer peer) = 0;
  // No new calls; those under way may end until the destructor. Idempotent.
  virtual void stop() = 0;
};

}  // namespace dkron::rpc
