// Gate: decides whether a gRPC call may go to its handler, and records it in the audit log.
//
// A node's call is admitted on gRPC's thread, by its connection alone. A client's call and every
// denial go through the main loop, which owns the tokens and the audit log. close() is called on
// the main loop, the other methods on gRPC's threads.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "coordination/rpc/peer_trust.h"
#include "coordination/rpc/server/method_table.h"

namespace dkron::rpc {

class Gate {
 public:
  Gate(TaskLoop& loop, const Server::Services& services);
  void close();

  // Whether the call counts as a server's, so that its metadata is believed.
  bool is_server(const Peer& peer, const CallInfo& claimed) const;
  // True if the call needs no further checks and no audit record.
  bool admits_node(const MethodRow& method, const Peer& peer, const CallInfo& info,
                   const grpc::ByteBuffer& request) const;
  // For all other unary calls. Either fails the call, or runs `proceed` on the main loop.
  void check(const MethodRow& method, const PeerPtr& peer, const CallPtr& call,
             const grpc::ByteBuffer& request, Task proceed) const;
  // Records that a peer that is not a server called a streaming method.
  void refuse_stream(const MethodRow& method, const PeerPtr& peer,
                     std::function<void(const Error&)> refuse) const;

 private:
  class Checker;
  std::shared_ptr<Checker> checker_;
  Post post_;
  std::string own_agent_name_;  // Empty at a server.
};

}  // namespace dkron::rpc
