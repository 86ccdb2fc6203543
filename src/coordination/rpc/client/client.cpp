#include "coordination/rpc/client/client.h"

#include <google/protobuf/empty.pb.h>

#include "cluster.pb.h"
#include "coordination/rpc/client/client_call.h"
#include "coordination/rpc/client/client_run.h"
#include "coordination/rpc/client/job_writes.h"
#include "coordination/rpc/client/recovery_client.h"
#include "coordination/rpc/dispatch/dispatcher.h"
#include "coordination/rpc/grpc_setup.h"
#include "coordination/rpc/metadata.h"
#include "coordination/rpc/run_messages.h"
#include "coordination/rpc/standing.h"
#include "coordination/rpc/write_options.h"
#include "domain/model/twin_messages.h"
#include "domain/model/wire.h"
#include "types/v1/dkron.pb.h"

namespace dkron::rpc {
namespace {

namespace cluster = dkron::v1;
using google::protobuf::Empty;
using Service = Method::Service;

// Ends a call whose answer says nothing but that it succeeded.
template <class Answer>
auto without_answer(OnDone done) {
  return [done = std::move(done)](Result<void> result, const Answer&) { done(std::move(result)); };
}

template <class Answer>
auto with_job(state::OnJob done) {
  return [done = std::move(done)](const Result<void>& result, const Answer& answer) {
    if (result) {
      done(model::from_wire(answer.job()));
    } else {
      done(fail(result.error()));
    }
  };
}

state::OnDone with_text_of_missing(OnDone done) {
  return [done = std::move(done)](Result<void> result) {
    if (!result && result.error().code == ErrorCode::Unsupported)
      result.error().message = "the leader does not support deleting executions";
    done(std::move(result));
  };
}

types::v1::ToggleJobRequest::Wish to_wire_wish(state::ToggleWish wish) {
  switch (wish) {
    case state::ToggleWish::Flip: break;
    case state::ToggleWish::Enable: return types::v1::ToggleJobRequest::ENABLE;
    case state::ToggleWish::Disable: return types::v1::ToggleJobRequest::DISABLE;
  }
  return types::v1::ToggleJobRequest::FLIP;
}

RaftConfiguration to_configuration(const types::v1::RaftGetConfigurationResponse& message) {
  RaftConfiguration configuration;
  configuration.index = message.index();
  configuration.answered_by = message.answered_by();
  configuration.why_no_leader = message.why_no_leader();
  configuration.recoveries.assign(message.recoveries().begin(), message.recoveries().end());
  for (const types::v1::RaftServer& one : message.servers()) {
    configuration.servers.push_back(
        {one.id(), one.node(), one.address(), one.leader(), one.voter(), one.raft_protocol(),
         one.member_status(),
         one.has_lag_entries() ? std::optional(one.lag_entries()) : std::nullopt,
         one.has_silent_ms() ? std::optional<Duration>(milliseconds(one.silent_ms()))
                             : std::nullopt});
  }
  return configuration;
}

class GrpcClient final : public Client {
 public:
  GrpcClient(TaskLoop& loop, Options options)
      : forwards_(options.forwards),
        core_(std::make_shared<ClientCore>(loop, std::move(options))),
        dispatcher_(loop, core_),
        job_writes_(core_, forwards_ ? Metadata{{kForwardedKey, "1"}} : Metadata()) {}
  ~GrpcClient() override { core_->close(); }

  RecoveryClient& recovery() override { return *recovery_; }
  void set_tls(Options::Tls tls) override { core_->channels().set_tls(std::move(tls)); }
  void renew_connections(const std::string& address) override { core_->channels().renew(address); }
  void disconnect(const std::string& address) override { core_->disconnect(address); }
  std::uint64_t answered_index() const override { return core_->answered_index(); }

  void send(const std::string& address, state::Request request, state::OnResponse done) override {
    state::visit_request(std::move(request), std::move(done), [&](auto one, auto respond) {
      call_for(address, std::move(one), std::move(respond));
    });
  }

  void deliver_result(const std::string& address, RunResult result,
                      ServerService::OnResult done) override {
    types::v1::ExecutionDoneRequest message;
    model::to_wire(result.execution, message.mutable_execution());
    message.set_uid(result.uid);
    call<types::v1::ExecutionDoneResponse>(
        address, {Service::Dkron, "ExecutionDone"}, std::move(message),
        [done = std::move(done)](const Result<void>& called,
                                 const types::v1::ExecutionDoneResponse& answer) {
          if (called) {
            done(RunResultAnswer{answer.from(), answer.payload()});
          } else if (called.error().code == ErrorCode::Internal &&
                     called.error().message == kServerIsNotLeader) {
            done(RunResultAnswer{"", "saved", true});
          } else {
            done(fail(called.error()));
          }
        },
        {}, kRepeatableLimit);
  }

  void active_executions(const std::string& address, Duration limit, OnExecutions done) override {
    call<types::v1::GetActiveExecutionsResponse>(
        address, {Service::Dkron, "GetActiveExecutions"}, Empty(),
        [done = std::move(done)](const Result<void>& result,
                                 const types::v1::GetActiveExecutionsResponse& answer) {
          if (!result) return done(fail(result.error()));
          ActiveRuns runs{{}, answer.partial_because()};
          for (const auto& one : answer.executions())
            runs.executions.push_back(model::from_wire(one));
          done(std::move(runs));
        },
        {}, limit);
  }

  void raft_configuration(const std::string& address, OnConfiguration done) override {
    call<types::v1::RaftGetConfigurationResponse>(
        address, {Service::Dkron, "RaftGetConfiguration"}, Empty(),
        [done = std::move(done)](const Result<void>& result,
                                 const types::v1::RaftGetConfigurationResponse& answer) {
          if (result) {
            done(to_configuration(answer));
          } else {
            done(fail(result.error()));
          }
        });
  }

  void remove_peer(const std::string& address, std::string id, bool force, OnDone done) override {
    types::v1::RaftRemovePeerByIDRequest message;
    message.set_id(std::move(id));
    call<Empty>(address, {Service::Dkron, "RaftRemovePeerByID"}, std::move(message),
                without_answer<Empty>(std::move(done)), forced(force));
  }

  void request_leave(const std::string& address, std::string node_name, OnDone done) override {
    cluster::RequestLeaveRequest message;
    message.set_node_name(std::move(node_name));
    call<Empty>(address, {Service::Cluster, "RequestLeave"}, std::move(message),
                without_answer<Empty>(std::move(done)), {}, kRepeatableLimit);
  }

  void force_leave(const std::string& address, std::string node_name, bool force,
                   OnDone done) override {
    cluster::ForceLeaveRequest message;
    message.set_node_name(std::move(node_name));
    message.set_force(force);
    call<Empty>(address, {Service::Cluster, "ForceLeave"}, std::move(message),
                without_answer<Empty>(std::move(done)));
  }

  void read_index(const std::string& address, ServerService::OnIndex done) override {
    call<cluster::ReadIndexResponse>(
        address, {Service::Cluster, "ReadIndex"}, Empty(),
        [done = std::move(done)](const Result<void>& result,
                                 const cluster::ReadIndexResponse& answer) {
          if (result) {
            done(answer.index());
          } else {
            done(fail(result.error()));
          }
        },
        {}, kRepeatableLimit);
  }

  void standing(const std::string& address, const Standing& own, OnStanding done) override {
    call<cluster::ServerStanding>(address, {Service::Cluster, "Standing"}, to_message(own),
                                  [done = std::move(done)](const Result<void>& result,
                                                           const cluster::ServerStanding& answer) {
                                    if (!result) return done(fail(result.error()));
                                    done(to_standing(answer));
                                  });
  }

  void transfer_leadership(const std::string& address, std::string node_name,
                           OnDone done) override {
    cluster::TransferLeadershipRequest message;
    message.set_node_name(std::move(node_name));
    call<Empty>(address, {Service::Cluster, "TransferLeadership"}, std::move(message),
                without_answer<Empty>(std::move(done)));
  }

  void leave(const std::string& address, bool force, OnDone done) override {
    call<Empty>(address, {Service::Dkron, "Leave"}, Empty(), without_answer<Empty>(std::move(done)),
                forced(force));
  }

  template <class Message>
  static void add_voters(const std::vector<raft::InitialVoter>& voters, Message* message) {
    for (const raft::InitialVoter& voter : voters) {
      cluster::InitialVoter* added = message->add_voters();
      added->set_node_name(voter.node_name);
      added->set_address(voter.address);
      added->set_directory_id(voter.directory_id);
    }
  }

  void adopt(const std::string& address, Adoption adoption, OnDone done) override {
    cluster::AdoptRequest message;
    message.set_cluster_id(adoption.cluster_id);
    message.set_recovery_epoch(adoption.recovery_epoch);
    message.set_leader_name(std::move(adoption.leader_name));
    add_voters(adoption.voters, &message);
    call<Empty>(address, {Service::Cluster, "Adopt"}, std::move(message),
                without_answer<Empty>(std::move(done)), {}, kRepeatableLimit);
  }

  void promise(const std::string& address, Founding founding, OnDone done) override {
    cluster::PromiseRequest message;
    message.set_candidate(std::move(founding.candidate));
    for (std::string& member : founding.members) message.add_members(std::move(member));
    message.set_cluster_id(founding.cluster_id);
    add_voters(founding.voters, &message);
    call<Empty>(address, {Service::Cluster, "Promise"}, std::move(message),
                without_answer<Empty>(std::move(done)), {}, kRepeatableLimit);
  }

  void stop_run(const std::string& address, StopOrder order, OnStopped done) override {
    cluster::StopRunRequest message;
    set_run(order.run, message.mutable_run());
    message.set_why(std::move(order.why));
    message.set_journal(order.journal);
    message.set_only_if_unstarted(order.only_if_unstarted);
    message.set_node_name(std::move(order.node_name));
    call<cluster::StopRunResponse>(
        address, {Service::Cluster, "StopRun"}, std::move(message),
        [done = std::move(done)](const Result<void>& result,
                                 const cluster::StopRunResponse& answer) {
          if (!result) return done(fail(result.error()));
          done(answer.never_begins());
        },
        {}, kRepeatableLimit);
  }

  void find_unwanted(const std::string& address, std::string node_name,
                     std::vector<model::RunKey> runs, ServerService::OnUnwanted done) override {
    cluster::FindUnwantedRequest message;
    message.set_node_name(std::move(node_name));
    for (const model::RunKey& run : runs) set_run(run, message.add_runs());
    call<cluster::FindUnwantedResponse>(
        address, {Service::Cluster, "FindUnwanted"}, std::move(message),
        [done = std::move(done)](const Result<void>& result,
                                 const cluster::FindUnwantedResponse& answer) {
          if (!result) return done(fail(result.error()));
          std::vector<UnwantedRun> unwanted;
          for (const auto& run : answer.runs()) unwanted.push_back({to_key(run.run()), run.why()});
          done(std::move(unwanted));
        },
        {}, kRepeatableLimit);
  }

  void list_runs(const std::string& address, Instant since, OnRuns done) override {
    cluster::ListRunsRequest message;
    if (!since.is_zero()) message.set_since_ns(since.unix_nanos());
    call<cluster::ListRunsResponse>(
        address, {Service::Cluster, "ListRuns"}, std::move(message),
        [done = std::move(done)](const Result<void>& result,
                                 const cluster::ListRunsResponse& answer) {
          if (!result) return done(fail(result.error()));
          done(to_known_runs(answer));
        });
  }

  void read_output(const std::string& address, const model::RunKey& run, std::uint64_t offset,
                   std::uint64_t newest_bytes, NodeService::OnOutput done) override {
    cluster::ReadOutputRequest message;
    set_run(run, message.mutable_run());
    message.set_offset(offset);
    message.set_newest_bytes(newest_bytes);
    call<cluster::ReadOutputResponse>(
        address, {Service::Cluster, "ReadOutput"}, std::move(message),
        [done = std::move(done)](const Result<void>& result,
                                 const cluster::ReadOutputResponse& answer) {
          if (!result) return done(fail(result.error()));
          done(model::OutputPart{answer.offset(), answer.text(), answer.is_known()});
        },
        {}, kRepeatableLimit);
  }

  void check_health(const std::string& address, const std::string& agent, Duration timeout,
                    OnNodeReport done) override {
    core_->channels().reconnect(address);
    start_unary(core_,
                {.address = address,
                 .method = {Service::Cluster, "CheckHealth"},
                 .message = std::make_unique<google::protobuf::Empty>(),
                 .answer = std::make_unique<v1::NodeReport>(),
                 .metadata = {},
                 .limit = timeout,
                 .explains_failure = true,
                 .agent = agent},
                [done = std::move(done)](const Result<void>& result,
                                         const google::protobuf::Message& report) {
                  done(result, static_cast<const v1::NodeReport&>(report));
                });
  }

  void call_acl(const std::string& address, const char* method,
                const google::protobuf::Message& request, google::protobuf::Message* response,
                OnDone done) override {
    using Owned = std::unique_ptr<google::protobuf::Message>;
    Owned copy(request.New());
    copy->CopyFrom(request);
    start_unary(core_,
                {address, {Service::Pro, method}, std::move(copy), Owned(response->New()), {}},
                [response, done = std::move(done)](const Result<void>& result,
                                                   const google::protobuf::Message& received) {
                  response->CopyFrom(received);
                  done(result);
                });
  }

  std::unique_ptr<RemoteRun> run(const std::string& address, RunRequest request,
                                 RunHandlers handlers) override {
    if (request.uses_dispatch_stream) return dispatcher_.run(address, request, std::move(handlers));
    return start_run(core_, address, request, std::move(handlers));
  }

 private:
  void call_for(const std::string& address, const state::SaveJob& request,
                state::OnResponseTo<state::SaveJob> done) {
    job_writes_.set(address, request, state::respond_to_save(request, std::move(done)));
  }

  void call_for(const std::string& address, const state::RestoreJobs& request, OnDone done) {
    cluster::RestoreJobsRequest message;
    for (const model::Job& job : request.jobs) model::to_wire(job, message.add_jobs());
    call<Empty>(address, {Service::Cluster, "RestoreJobs"}, std::move(message),
                without_answer<Empty>(std::move(done)), metadata_of(request.options));
  }

  void call_for(const std::string& address, state::DeleteJob request, OnDone done) {
    types::v1::DeleteJobRequest message;
    message.set_job_name(std::move(request.name));
    call<types::v1::DeleteJobResponse>(
        address, {Service::Dkron, "DeleteJob"}, std::move(message),
        without_answer<types::v1::DeleteJobResponse>(std::move(done)),
        metadata_of(request.options));
  }

  void call_for(const std::string& address, state::ToggleJob request, state::OnJob done) {
    types::v1::ToggleJobRequest message;
    message.set_job_name(std::move(request.name));
    message.set_wish(to_wire_wish(request.wish));
    call<types::v1::ToggleJobResponse>(address, {Service::Dkron, "ToggleJob"}, std::move(message),
                                       with_job<types::v1::ToggleJobResponse>(std::move(done)),
                                       metadata_of(request.options));
  }

  void call_for(const std::string& address, state::DeleteExecutions request, OnDone done) {
    types::v1::DeleteExecutionsRequest message;
    message.set_job_name(std::move(request.name));
    call<types::v1::DeleteExecutionsResponse>(
        address, {Service::DkronSince41, "DeleteExecutions"}, std::move(message),
        without_answer<types::v1::DeleteExecutionsResponse>(with_text_of_missing(std::move(done))),
        metadata_of(request.options));
  }

  void call_for(const std::string& address, const state::Write& write, state::OnWritten done) {
    cluster::SubmitRequest message;
    message.set_kind(static_cast<std::uint32_t>(write.kind));
    message.set_payload(write.payload);
    call<cluster::SubmitResponse>(
        address, {Service::Cluster, "Submit"}, std::move(message),
        [done = std::move(done)](const Result<void>& result,
                                 const cluster::SubmitResponse& answer) {
          if (!result) return done(fail(result.error()));
          done(answer.payload());
        },
        metadata_of(write.options));
  }

  void call_for(const std::string& address, state::RunJob request, state::OnRun done) {
    types::v1::RunJobRequest message;
    message.set_job_name(std::move(request.name));
    model::set_inputs(request.inputs, &message);
    message.set_repeats(request.repeats);
    if (!request.scheduled_at.is_zero())
      model::set_wire_time(message.mutable_scheduled_at(), request.scheduled_at);
    Metadata metadata = metadata_of(request.options);
    if (request.wait) metadata.emplace_back(kWaitKey, "true");
    if (request.respect_concurrency)
      metadata.emplace_back(kRespectConcurrencyKey,
                            *request.respect_concurrency ? "true" : "false");
    if (request.refuses_duplicate) metadata.emplace_back(kRefuseDuplicateKey, "true");
    call<types::v1::RunJobResponse>(
        address, {Service::Dkron, "RunJob"}, std::move(message),
        [done = std::move(done)](const Result<void>& result,
                                 const types::v1::RunJobResponse& answer) {
          if (result) {
            done(state::StartedRun{answer.group(), model::from_wire(answer.job())});
          } else {
            done(fail(result.error()));
          }
        },
        std::move(metadata), request.wait ? std::nullopt : std::optional(kCallLimit));
  }

  void call_for(const std::string& address, state::RestoreSnapshot request, OnDone done) {
    cluster::RestoreRequest message;
    message.set_kind(static_cast<cluster::RestoreRequest::Kind>(request.step.kind));
    message.set_id(request.step.id);
    message.set_page(request.step.page);
    message.set_rows(std::move(request.step.rows));
    call<Empty>(address, {Service::Cluster, "Restore"}, std::move(message),
                without_answer<Empty>(std::move(done)), metadata_of(request.options), std::nullopt);
  }

  void call_for(const std::string& address, state::CancelRuns request,
                state::OnResponseTo<state::CancelRuns> done) {
    cluster::CancelRunsRequest message;
    message.set_job_name(std::move(request.name));
    message.set_group(request.group);
    message.set_node_name(std::move(request.node));
    message.set_by(std::move(request.options.by));
    call<cluster::CancelRunsResponse>(
        address, {Service::Cluster, "CancelRuns"}, std::move(message),
        [done = std::move(done)](const Result<void>& result,
                                 const cluster::CancelRunsResponse& answer) {
          if (!result) return done(fail(result.error()));
          done(answer.count());
        },
        metadata_of({.proof = request.options.proof}));
  }

  static Metadata metadata_of(const state::WriteOptions& options) {
    Metadata metadata;
    add_write_options(options, &metadata);
    return metadata;
  }
  static Metadata forced(bool force) { return force ? Metadata{{kForceKey, "true"}} : Metadata(); }

  template <class Answer, class Message, class Callback>
  void call(const std::string& address, Method method, Message message, Callback done,
            Metadata metadata = {}, std::optional<Duration> limit = kCallLimit) {
    if (forwards_) metadata.emplace_back(kForwardedKey, "1");
    start_unary(
        core_,
        {address, method, std::make_unique<Message>(std::move(message)), std::make_unique<Answer>(),
         std::move(metadata), limit},
        [done = std::move(done)](Result<void> result, const google::protobuf::Message& answer) {
          done(std::move(result), static_cast<const Answer&>(answer));
        });
  }

  const bool forwards_;
  const std::shared_ptr<ClientCore> core_;
  Dispatcher dispatcher_;
  JobWrites job_writes_;
  const std::unique_ptr<RecoveryClient> recovery_ = make_recovery_client(core_);
};

}  // namespace

std::unique_ptr<Client> Client::make(TaskLoop& loop, Options options) {
  set_up_grpc();
  return std::make_unique<GrpcClient>(loop, std::move(options));
}

}  // namespace dkron::rpc
