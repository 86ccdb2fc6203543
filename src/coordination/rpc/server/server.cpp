#include "coordination/rpc/server/server.h"

#include <fcntl.h>
#include <grpcpp/ext/proto_server_reflection_plugin.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/health_check_service_interface.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <grpcpp/impl/codegen/server_callback_handlers.h>
#include <grpcpp/resource_quota.h>

#include <algorithm>
#include <deque>
#include <exception>
#include <span>
#include <utility>

#include "cluster.pb.h"
#include "coordination/rpc/dispatch/dispatch_messages.h"
#include "coordination/rpc/dispatch/dispatch_service.h"
#include "coordination/rpc/grpc_setup.h"
#include "coordination/rpc/metadata.h"
#include "coordination/rpc/server/gate.h"
#include "coordination/rpc/server/generic_service.h"
#include "coordination/rpc/server/handlers.h"
#include "coordination/rpc/server/run_stream.h"
#include "domain/auth/authenticator.h"
#include "health.pb.h"
#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "types/dkron.pb.h"
#include "types/pro.pb.h"
#include "types/v1/dkron.pb.h"
#include "types/v1/pro.pb.h"

namespace dkron::rpc {
namespace {

using grpc::ByteBuffer;
using Context = grpc::CallbackServerContext;

// What the end of the server may take: answers that are under way to peers that read slowly.
constexpr std::int64_t kShutdownLimitMs = 500;
// Threads of the reflection service, the only one that has any of its own.
constexpr int kReflectionThreads = 8;
// Peers of ours ask that often whether we are there, see client.h.
constexpr int kLeastPingPauseMs = 10'000;
constexpr int kServerPingPauseMs = 30'000;
constexpr int kServerPingLimitMs = 20'000;
// From the first byte to the first frame of HTTP/2.
constexpr int kHandshakeLimitMs = 10'000;
constexpr const char* kConnectionClosed = "the connection has closed";

// Calls as bytes on their way to the handlers, whatever service they came by.
class Desk {
 public:
  Desk(TaskLoop& loop, const Server::Services& services)
      : loop_(loop),
        node_name_(services.node_name),
        server_(services.server),
        handlers_(loop, services),
        gate_(loop, services),
        calls_(std::make_shared<OpenSet<Call>>(Server::kOpenCalls, Server::kOpenBytes)),
        runs_(std::make_shared<OpenSet<ServerRun>>(Server::kOpenRuns, Server::kOpenBytes)),
        dispatches_(std::make_shared<OpenSet<DispatchCall>>(Server::kOpenCalls, 0)) {}

  ConnectionTable& connections() { return connections_; }

  grpc::ServerUnaryReactor* start(Context* context, const ByteBuffer* request, ByteBuffer* response,
                                  const MethodRow& method) {
    grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
    context->AddInitialMetadata(kNodeKey, node_name_);
    const PeerPtr peer = connections_.find(context->peer());
    CallInfo info = read_call_info(*context);
    info.is_server = peer != nullptr && gate_.is_server(*peer, info);
    info.is_forwarded = info.is_forwarded && info.is_server;
    const auto call = std::make_shared<Call>(
        calls_, Call::Parts{*context, *reactor, *response, server_}, std::move(info));
    if (const auto admitted = calls_->add(call, request->Length()); !admitted) {
      call->fail(admitted.error());
    } else if (peer == nullptr) {
      call->fail({ErrorCode::Unavailable, kConnectionClosed});
    } else if (gate_.admits_node(method, *peer, call->info(), *request)) {
      handle(method, call, *request);
    } else {
      gate_.check(method, peer, call, *request,
                  [this, &method, call, bytes = *request] { handle(method, call, bytes); });
    }
    return reactor;
  }

  ServerRun::Reactor* start_run(Context* context, const ByteBuffer* bytes) {
    context->AddInitialMetadata(kNodeKey, node_name_);
    const auto run = ServerRun::make(runs_, *context);
    ServerRun::Reactor* reactor = run->reactor();
    if (const auto admitted = runs_->add(run, bytes->Length()); !admitted) {
      run->finish(fail(admitted.error()), -1);
      return reactor;
    }
    const PeerPtr peer = connections_.find(context->peer());
    if (peer == nullptr) {
      run->finish(fail(ErrorCode::Unavailable, kConnectionClosed), -1);
      return reactor;
    }
    if (!gate_.is_server(*peer, read_call_info(*context))) {
      gate_.refuse_stream(agent_run_method(), peer,
                          [run](const Error& error) { run->finish(fail(error), -1); });
      return reactor;
    }
    ByteBuffer copy(*bytes);
    types::v1::AgentRunRequest request;
    const bool is_valid =
        grpc::SerializationTraits<types::v1::AgentRunRequest>::Deserialize(&copy, &request).ok();
    auto read = is_valid ? read_run_request(request)
                         : fail(ErrorCode::InvalidArgument, "the request is not a valid message");
    if (!read) {
      run->finish(fail(read.error()), grpc::StatusCode::INVALID_ARGUMENT);
      return reactor;
    }
    handlers_.run(std::move(*read), run->stream());
    return reactor;
  }

  DispatchCall::Reactor* start_dispatch(Context* context) {
    context->AddInitialMetadata(kNodeKey, node_name_);
    const auto call = DispatchCall::make(loop_, dispatches_, *context);
    DispatchCall::Reactor* reactor = call->reactor();
    const PeerPtr peer = connections_.find(context->peer());
    if (const auto admitted = dispatches_->add(call, 0); !admitted) {
      call->finish(admitted.error());
    } else if (peer == nullptr) {
      call->finish({ErrorCode::Unavailable, kConnectionClosed});
    } else if (!gate_.is_server(*peer, read_call_info(*context))) {
      gate_.refuse_stream(dispatch_method(), peer,
                          [call](const Error& error) { call->finish(error); });
    } else {
      call->serve(handlers_.run_starter());
    }
    return reactor;
  }

  void stop() {
    calls_->close();
    runs_->close();
    dispatches_->close();
    handlers_.refuse_runs();
  }
  void close() {
    stop();
    handlers_.close();
    gate_.close();
    // Their handlers may have begun, so nobody may take them for not done.
    const Error error{ErrorCode::OutcomeUnknown, kShuttingDown};
    for (const auto& call : calls_->all()) call->fail(error);
    for (const auto& run : runs_->all()) run->finish(fail(error), -1);
    for (const auto& call : dispatches_->all()) call->finish(error);
  }

 private:
  void handle(const MethodRow& method, const CallPtr& call, const ByteBuffer& request) const {
    try {
      (handlers_.*method.handler)(call, request);
    } catch (const std::exception& error) {
      log::error("rpc: A handler failed", {{"error", error.what()}});
      call->fail({ErrorCode::Internal, error.what()}, {}, grpc::StatusCode::INTERNAL);
    }
  }

  TaskLoop& loop_;
  const std::string node_name_;
  const ServerService* const server_;  // Null at an agent.
  Handlers handlers_;
  Gate gate_;
  ConnectionTable connections_;
  std::shared_ptr<OpenSet<Call>> calls_;
  std::shared_ptr<OpenSet<ServerRun>> runs_;
  std::shared_ptr<OpenSet<DispatchCall>> dispatches_;
};

// The older family defines no messages, so nothing else makes the linker keep its descriptors.
[[gnu::used]] const void* const kOldFamilyDescriptors = &::descriptor_table_types_2fdkron_2eproto;
[[gnu::used]] const void* const kOldProDescriptors = &::descriptor_table_types_2fpro_2eproto;
// Only reflection uses these.
[[gnu::used]] const void* const kHealthDescriptors = &::descriptor_table_health_2eproto;

constexpr const char* kDkronService = "types.v1.Dkron";
constexpr const char* kOldDkronService = "types.Dkron";
constexpr const char* kAgentService = "types.v1.AgentService";
constexpr const char* kOldAgentService = "types.Agent";

using grpc::internal::RpcServiceMethod;

// Serves the unary methods of a protobuf service from a table. Each method must have a row.
class TableService final : public grpc::Service {
 public:
  TableService(Desk& desk, const std::string& name, std::span<const MethodRow> table) {
    const auto* service =
        google::protobuf::DescriptorPool::generated_pool()->FindServiceByName(name);
    DK_ASSERT(service != nullptr);
    for (int index = 0; index < service->method_count(); ++index) {
      const auto row = std::ranges::find_if(table, [&](const MethodRow& method) {
        return service->method(index)->name() == method.name;
      });
      DK_ASSERT(row != table.end());
      paths_.push_back("/" + name + "/" + service->method(index)->name());
      AddMethod(new RpcServiceMethod(paths_.back().c_str(), RpcServiceMethod::NORMAL_RPC, nullptr));
      MarkMethodRawCallback(index,
                            new grpc::internal::CallbackUnaryHandler<ByteBuffer, ByteBuffer>(
                                [&desk, &method = *row](Context* context, const ByteBuffer* request,
                                                        ByteBuffer* response) {
                                  return desk.start(context, request, response, method);
                                }));
    }
  }

 private:
  std::deque<std::string> paths_;  // gRPC keeps pointers to them.
};

class AgentRunService final : public grpc::Service {
 public:
  AgentRunService(Desk& desk, const std::string& name) : path_("/" + name + "/AgentRun") {
    AddMethod(new RpcServiceMethod(path_.c_str(), RpcServiceMethod::SERVER_STREAMING, nullptr));
    MarkMethodRawCallback(
        0, new grpc::internal::CallbackServerStreamingHandler<ByteBuffer, ByteBuffer>(
               [&desk](Context* context, const ByteBuffer* request) {
                 return desk.start_run(context, request);
               }));
  }

 private:
  std::string path_;  // gRPC keeps a pointer to it.
};

class DispatchService final : public grpc::Service {
 public:
  explicit DispatchService(Desk& desk) {
    AddMethod(new RpcServiceMethod(kDispatchPath, RpcServiceMethod::BIDI_STREAMING, nullptr));
    MarkMethodRawCallback(0,
                          new grpc::internal::CallbackBidiHandler<ByteBuffer, ByteBuffer>(
                              [&desk](Context* context) { return desk.start_dispatch(context); }));
  }
};

class GrpcServer final : public Server {
 public:
  GrpcServer(TaskLoop& loop, const Services& services)
      : is_server_(services.server != nullptr),
        has_acl_(is_server_ && services.access.authenticator != nullptr &&
                 services.access.authenticator->is_acl_enabled()),
        desk_(loop, services),
        dkron_(desk_, kDkronService, dkron_methods()),
        old_dkron_(desk_, kOldDkronService, dkron_methods()),
        pro_(desk_, "types.v1.DkronPro", pro_methods()),
        old_pro_(desk_, "types.DkronPro", pro_methods()),
        agent_(desk_, kAgentService),
        old_agent_(desk_, kOldAgentService),
        dispatch_(desk_),
        cluster_(desk_, "dkron.v1.Cluster", cluster_methods()) {}

  ~GrpcServer() override {
    if (server_ == nullptr) return;
    desk_.close();
    server_->Shutdown(gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC),
                                   gpr_time_from_millis(kShutdownLimitMs, GPR_TIMESPAN)));
  }

  Result<void> open();
  void accept(UniqueFd connection, Peer peer) override;
  void stop() override;

 private:
  void show_health(bool is_serving);

  bool is_server_;
  bool has_acl_;
  bool is_stopping_ = false;
  Desk desk_;
  TableService dkron_;
  TableService old_dkron_;
  TableService pro_;
  TableService old_pro_;
  AgentRunService agent_;
  AgentRunService old_agent_;
  DispatchService dispatch_;
  TableService cluster_;
  GenericService generic_;
  std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> acceptor_;
  std::unique_ptr<grpc::Server> server_;
};

Result<void> GrpcServer::open() {
  grpc::ServerBuilder builder;
  builder.RegisterService(&dkron_);
  builder.RegisterService(&old_dkron_);
  if (has_acl_) {
    builder.RegisterService(&pro_);
    builder.RegisterService(&old_pro_);
  }
  builder.RegisterService(&agent_);
  builder.RegisterService(&old_agent_);
  builder.RegisterService(&dispatch_);
  builder.RegisterService(&cluster_);  // Agents answer a part of it.
  generic_.register_with(builder);
  builder.SetMaxReceiveMessageSize(kMessageLimitBytes);
  builder.SetResourceQuota(grpc::ResourceQuota("rpc").SetMaxThreads(kReflectionThreads));
  builder.SetSyncServerOption(grpc::ServerBuilder::NUM_CQS, 1);
  builder.AddChannelArgument(GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS,
                             kLeastPingPauseMs);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIME_MS, kServerPingPauseMs);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kServerPingLimitMs);
  builder.AddChannelArgument(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  builder.AddChannelArgument(GRPC_ARG_ENABLE_CHANNELZ, 0);
  builder.AddChannelArgument(GRPC_ARG_SERVER_HANDSHAKE_TIMEOUT_MS, kHandshakeLimitMs);
  using Type = grpc::ServerBuilder::experimental_type::ExternalConnectionType;
  acceptor_ = builder.experimental().AddExternalConnectionAcceptor(
      Type::FROM_FD, grpc::InsecureServerCredentials());
  server_ = builder.BuildAndStart();
  if (server_ == nullptr) return fail(ErrorCode::Internal, "gRPC did not start");
  generic_.start(*server_);
  show_health(true);
  return {};
}

void GrpcServer::show_health(bool is_serving) {
  auto* health = server_->GetHealthCheckService();
  if (health == nullptr) return;
  health->SetServingStatus("", is_serving);
  for (const char* name : {kAgentService, kOldAgentService})
    health->SetServingStatus(name, is_serving);
  if (!is_server_) return;
  for (const char* name : {kDkronService, kOldDkronService})
    health->SetServingStatus(name, is_serving);
}

void GrpcServer::accept(UniqueFd connection, Peer peer) {
  if (is_stopping_) return;
  // A blocking descriptor would hang the server's end.
  const int flags = ::fcntl(connection.get(), F_GETFL);
  if (flags < 0 || ::fcntl(connection.get(), F_SETFL, flags | O_NONBLOCK) != 0) return;
  log::debug("rpc: Accepted connection", {{"peer", peer.identity.address}});
  desk_.connections().add(std::move(peer));
  grpc::experimental::ExternalConnectionAcceptor::NewConnectionParameters parameters;
  parameters.fd = connection.release();
  acceptor_->HandleNewConnection(&parameters);
}

void GrpcServer::stop() {
  if (is_stopping_) return;
  is_stopping_ = true;
  desk_.stop();
  show_health(false);
}

}  // namespace

Result<std::unique_ptr<Server>> Server::start(TaskLoop& loop, Services services) {
  set_up_grpc();
  // Both are settings of the library that every later server takes; setting them again is harmless.
  grpc::EnableDefaultHealthCheckService(true);
  grpc::reflection::InitProtoReflectionServerBuilderPlugin();
  auto server = std::make_unique<GrpcServer>(loop, services);
  if (auto opened = server->open(); !opened) return fail(opened.error());
  return server;
}

}  // namespace dkron::rpc
