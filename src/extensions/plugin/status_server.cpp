#include "extensions/plugin/status_server.h"

#include <fcntl.h>
#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/server_builder.h>
#include <grpcpp/server_posix.h>
#include <plugin.pb.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <utility>
#include <vector>

#include "lib/base/assert.h"

namespace dkron::plugin {

struct StatusServer::Update {
  grpc::GenericServerContext context;
  grpc::GenericServerAsyncReaderWriter stream{&context};
  grpc::ByteBuffer message;
};

StatusServer::StatusServer(net::Loop& loop, Path directory, OnOutput on_output)
    : loop_(loop),
      directory_(std::move(directory)),
      on_output_(std::move(on_output)),
      service_(std::make_unique<grpc::AsyncGenericService>()) {
  // The node's RPC server has switched on gRPC's reflection service for the whole
  // process. It would start threads here.
  class WithoutExtras final : public grpc::ServerBuilderOption {
    void UpdateArguments(grpc::ChannelArguments*) override {}
    void UpdatePlugins(std::vector<std::unique_ptr<grpc::ServerBuilderPlugin>>* all) override {
      all->clear();
    }
  };
  grpc::ServerBuilder builder;
  builder.SetOption(std::make_unique<WithoutExtras>());
  builder.RegisterAsyncGenericService(service_.get());
  builder.SetMaxReceiveMessageSize(kUpdateLimitBytes);
  builder.AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, kUpdatesPerConnection);
  builder.AddChannelArgument(GRPC_ARG_ENABLE_CHANNELZ, 0);
  builder.AddChannelArgument(GRPC_ARG_HTTP2_BDP_PROBE, 0);
  auto queue = builder.AddCompletionQueue();
  server_ = builder.BuildAndStart();
  DK_ASSERT(server_ != nullptr);  // It has no port that could be in use.
  completions_.emplace(loop, std::move(queue));
  await_update();
}

StatusServer::~StatusServer() {
  while (!listeners_.empty()) close(listeners_.begin()->first);
  server_->Shutdown(gpr_inf_past(GPR_CLOCK_MONOTONIC));
  completions_.reset();
}

Result<Path> StatusServer::open(CallId id) {
  Path path = socket_path(id);
  auto socket = listen_on(path);
  if (!socket) return fail(socket.error());
  listeners_[id].socket.emplace(loop_, std::move(*socket),
                                [this, id](int fd) { return accept(id, fd); });
  return path;
}

void StatusServer::close(CallId id) {
  const auto listener = listeners_.extract(id);
  if (listener.empty()) return;
  ::unlink(socket_path(id).c_str());
  for (const auto& [peer, fd] : listener.mapped().connections) {
    ::shutdown(fd.get(), SHUT_RDWR);
    const auto found = calls_by_peer_.find(peer);
    if (found != calls_by_peer_.end() && found->second == id) calls_by_peer_.erase(found);
  }
}

Path StatusServer::socket_path(CallId id) const {
  return directory_ / ("status" + std::to_string(id));
}

// gRPC names the peer after the descriptor, and keeps that open while it has an update from it.
// The name therefore cannot pass to another call too early.
bool StatusServer::accept(CallId id, int listening_fd) {
  Listener& listener = listeners_.at(id);
  const int fd = ::accept4(listening_fd, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK);
  if (fd >= 0) {
    const std::string peer = "fd:" + std::to_string(fd);
    listener.connections[peer] = UniqueFd(::fcntl(fd, F_DUPFD_CLOEXEC, 0));
    calls_by_peer_[peer] = id;
    grpc::AddInsecureChannelFromFd(server_.get(), fd);
  }
  if (++listener.accepted < kConnectionsPerCall) return true;
  ::shutdown(listening_fd, SHUT_RDWR);  // Further attempts fail instead of waiting.
  return false;
}

void StatusServer::await_update() {
  const auto update = std::make_shared<Update>();
  const auto on_call = [this, update](bool ok) {
    if (!ok) return;
    await_update();
    update->stream.Read(&update->message, completions_->tag([this, update](bool has_message) {
      on_update(update, has_message);
    }));
  };
  service_->RequestCall(&update->context, &update->stream, completions_->queue(),
                        completions_->queue(), completions_->tag(on_call));
}

void StatusServer::on_update(const std::shared_ptr<Update>& update, bool has_message) {
  void* const finished = completions_->tag([update](bool) {});
  const std::string& method = update->context.method();
  if (method != "/types.v1.StatusHelperService/Update" && method != "/types.StatusHelper/Update")
    return update->stream.Finish({grpc::StatusCode::UNIMPLEMENTED, "unknown method"}, finished);
  wire::StatusUpdateRequest request;
  if (!has_message || !request.ParseFromString(from_buffer(update->message)))
    return update->stream.Finish({grpc::StatusCode::INVALID_ARGUMENT, "invalid update"}, finished);
  const auto call = calls_by_peer_.find(update->context.peer());
  if (call != calls_by_peer_.end()) on_output_(call->second, request.output());
  update->stream.WriteAndFinish(to_buffer(""), {}, grpc::Status::OK, finished);
}

}  // namespace dkron::plugin
