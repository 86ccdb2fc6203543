// Client: calls of this node to others, over a pool of channels, one per address.
//
// Every call has a deadline and answers on the main loop, never from inside the call. The family of
// services (types.v1 or the older types) that works at an address is remembered. A peer's text is
// the error's text, as it is. Unavailable: not reached, nothing was done; OutcomeUnknown: the
// connection broke or the deadline passed while the call was under way. A RemoteRun may be
// destroyed from inside its own handlers.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "coordination/rpc/calls.h"
#include "coordination/rpc/recovery_calls.h"
#include "lib/base/task_loop.h"

namespace google::protobuf {
class Message;
}

namespace dkron::v1 {
class NodeReport;
}

namespace dkron::rpc {

// One AgentRun, at the side that ordered it.
class RemoteRun {
 public:
  virtual ~RemoteRun() = default;  // Ends listening; the run itself goes on.
};

// The calls by which a leader has other nodes run something.
class RunClient {
 public:
  virtual ~RunClient() = default;

  struct RunHandlers {
    std::function<void(model::Execution)> on_message;
    // Once, last. Ok: the node ended the stream in order. Unavailable: not reached, or refused
    // before anything was started (safe to order again). OutcomeUnknown: broken afterwards.
    std::function<void(Result<void>)> on_end;
    // The result, for the leader to commit. Needed only with RunRequest::uses_dispatch_stream.
    std::function<void(model::Execution, OnDone)> on_result{};
  };
  virtual std::unique_ptr<RemoteRun> run(const std::string& address, RunRequest request,
                                         RunHandlers handlers) = 0;

  using OnStopped = std::function<void(Result<bool>)>;  // See NodeService::stop_run.
  virtual void stop_run(const std::string& address, StopOrder order, OnStopped done) = 0;
  using OnRuns = std::function<void(Result<std::vector<model::KnownRun>>)>;
  virtual void list_runs(const std::string& address, Instant since, OnRuns done) = 0;
};

class Client : public RunClient {
 public:
  static constexpr Duration kConnectLimit = seconds(10);
  static constexpr Duration kCallLimit = seconds(30);  // Unless a call says otherwise.
  // Of calls that are simply made again, to whoever leads then: a host that lost its power answers
  // nothing, and must not hold them up.
  static constexpr Duration kRepeatableLimit = seconds(4);
  // A channel that nothing used for so long is closed.
  static constexpr Duration kIdleLimit = minutes(5);

  struct Options {
    std::string node_name;
    // Calls that only a leader can do are marked as passed on (x-dkron-forwarded): true on servers.
    bool forwards = false;
    // PEM texts; empty `trusted`: plain.
    struct Tls {
      std::string trusted;
      std::string certificate;
      std::string key;
      std::string server_name;  // Expected in the peer's certificate; "": the address.
      bool needs_role = false;  // Refuses a node whose certificate has none.
      std::string revoked{};    // Revocation lists.
    } tls;
    std::string authorization{};  // Sent with every call, as the HTTP header is; empty: none.
  };
  static std::unique_ptr<Client> make(TaskLoop& loop, Options options);
  ~Client() override = default;  // Calls under way are not answered any more.

  virtual RecoveryClient& recovery() = 0;
  virtual void set_tls(Options::Tls tls) = 0;  // For calls from now on.
  // Later calls to this address use a new connection. After an outage, the present one may be dead
  // or in backoff.
  virtual void renew_connections(const std::string& address) = 0;
  // The same, and it cancels the calls and streams that are open to this address.
  virtual void disconnect(const std::string& address) = 0;
  // Inside a callback: up to where the server that answered had applied the log; 0: it did not say.
  virtual std::uint64_t answered_index() const = 0;

  // `address` is host:port, an IPv6 host in brackets.
  template <class R>
  void submit(const std::string& address, R request, state::OnResponseTo<R> done) {
    send(address, std::move(request), state::expect_response(std::move(done)));
  }
  // Implements submit(), with the RPC that a server expects for the request. Waiting for a run
  // and restoring a snapshot have no deadline.
  virtual void send(const std::string& address, state::Request request, state::OnResponse done) = 0;

  virtual void deliver_result(const std::string& address, RunResult result,
                              ServerService::OnResult done) = 0;
  using OnExecutions = std::function<void(Result<ActiveRuns>)>;
  virtual void active_executions(const std::string& address, Duration limit, OnExecutions done) = 0;
  using OnConfiguration = std::function<void(Result<RaftConfiguration>)>;
  virtual void raft_configuration(const std::string& address, OnConfiguration done) = 0;
  virtual void remove_peer(const std::string& address, std::string id, bool force, OnDone done) = 0;
  virtual void request_leave(const std::string& address, std::string node_name, OnDone done) = 0;
  virtual void force_leave(const std::string& address, std::string node_name, bool force,
                           OnDone done) = 0;
  virtual void read_index(const std::string& address, ServerService::OnIndex done) = 0;
  virtual void transfer_leadership(const std::string& address, std::string node_name,
                                   OnDone done) = 0;
  virtual void leave(const std::string& address, bool force, OnDone done) = 0;
  virtual void adopt(const std::string& address, Adoption adoption, OnDone done) = 0;
  virtual void promise(const std::string& address, Founding founding, OnDone done) = 0;
  using OnStanding = std::function<void(Result<Standing>)>;
  // `own` is what that server may know of who asks.
  virtual void standing(const std::string& address, const Standing& own, OnStanding done) = 0;

  virtual void read_output(const std::string& address, const model::RunKey& run,
                           std::uint64_t offset, std::uint64_t newest_bytes,
                           NodeService::OnOutput done) = 0;

  virtual void find_unwanted(const std::string& address, std::string node_name,
                             std::vector<model::RunKey> runs, ServerService::OnUnwanted done) = 0;

  // `agent` is the name of the expected agent, or empty for a server. An error names its cause.
  using OnNodeReport = std::function<void(const Result<void>&, const v1::NodeReport&)>;
  virtual void check_health(const std::string& address, const std::string& agent, Duration timeout,
                            OnNodeReport done) = 0;

  // A method of the DkronPro service. `response` is filled before `done`, and must live until then.
  virtual void call_acl(const std::string& address, const char* method,
                        const google::protobuf::Message& request,
                        google::protobuf::Message* response, OnDone done) = 0;
};

}  // namespace dkron::rpc
