// Handlers: what each unary method does: bytes to values on gRPC's thread, the service's answer on
// the main loop, values to bytes.
//
// The methods are called on gRPC's threads; close() on the main loop, after which nothing reaches
// the services any more.
#pragma once

#include <functional>
#include <memory>

#include "coordination/rpc/dispatch/dispatch_service.h"
#include "coordination/rpc/server/server.h"
#include "coordination/rpc/server/server_call.h"
#include "lib/base/task_loop.h"

namespace dkron::state {
class AccessAdmin;
}

namespace dkron::rpc {

class Handlers {
 public:
  Handlers(TaskLoop& loop, const Server::Services& services);
  void close();

  void get_job(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void execution_done(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void leave(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void set_job(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void delete_job(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void run_job(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void delete_executions(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void toggle_job(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void raft_configuration(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void remove_peer(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void active_executions(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void set_execution(const CallPtr& call, const grpc::ByteBuffer& request) const;

  void promise(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void adopt(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void request_leave(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void submit(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void force_leave(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void read_index(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void standing(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void restore(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void restore_jobs(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void set_jobs(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void transfer_leadership(const CallPtr& call, const grpc::ByteBuffer& request) const;

  void cancel_runs(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void stop_run(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void read_output(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void find_unwanted(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void list_runs(const CallPtr& call, const grpc::ByteBuffer& request) const;

  // recovery_handlers.cpp
  void check_health(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void survey(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void inspect(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void recover(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void list_objects(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void rejoin(const CallPtr& call, const grpc::ByteBuffer& request) const;

  // acl_handlers.cpp
  void upsert_policy(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void delete_policy(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void get_policy(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void list_policies(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void upsert_token(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void delete_token(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void get_token(const CallPtr& call, const grpc::ByteBuffer& request) const;
  void list_tokens(const CallPtr& call, const grpc::ByteBuffer& request) const;

  // One AgentRun. Nothing of it happens behind close(); the stream is then dropped.
  void run(RunRequest request, std::shared_ptr<RunStream> stream) const;
  // Starts the runs of a dispatch stream, until refuse_runs() is called on the main loop.
  DispatchCall::OnRun run_starter() const;
  void refuse_runs() { state_->refuses_runs = true; }

 private:
  struct State {
    NodeService* node = nullptr;  // Null behind close(). Main loop.
    ServerService* server = nullptr;
    RecoveryService* recovery = nullptr;
    std::function<void(OnStandings)> survey;
    std::function<void(v1::NodeReport*)> report_health;
    Server::Access access;
    Duration bootstrapping_until{0};
    bool refuses_runs = false;

    void run(RunRequest&& request, const std::shared_ptr<RunStream>& stream) const;
  };
  using Work = std::function<void(ServerService&)>;
  // Runs it on the main loop.
  void on_loop(const CallPtr& call, Work work) const;
  // The same for what agents answer too.
  void on_node(const CallPtr& call, std::function<void(NodeService&)> work) const;
  void on_recovery(const CallPtr& call, std::function<void(RecoveryService&)> work) const;
  using AclWork = std::function<void(state::AccessAdmin&, const auth::Authenticator&)>;
  void on_acl(const CallPtr& call, AclWork work) const;
  // Like on_loop(), once `check` has passed on the stored jobs. A null `check` always passes.
  void after_check(const CallPtr& call, ServerService::StoreCheck check, Work work) const;

  Post post_;
  bool is_server_;
  std::shared_ptr<State> state_ = std::make_shared<State>();
};

}  // namespace dkron::rpc
