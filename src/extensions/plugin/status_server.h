// StatusServer: the gRPC service to which an executor plugin sends live output.
//
// An update does not say which call it belongs to, so each call gets a socket of its own, and the
// connection identifies the call. Lives on the plugin's thread.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "extensions/plugin/call.h"
#include "extensions/plugin/completions.h"
#include "extensions/plugin/sockets.h"

namespace grpc {
class AsyncGenericService;
class Server;
}  // namespace grpc

namespace dkron::plugin {

class StatusServer {
 public:
  static constexpr std::size_t kConnectionsPerCall = 8;
  static constexpr int kUpdatesPerConnection = 16;  // At the same time.
  static constexpr int kUpdateLimitBytes = 4 << 20;

  using OnOutput = std::function<void(CallId, std::string_view)>;
  StatusServer(net::Loop& loop, Path directory, OnOutput on_output);
  ~StatusServer();

  // Returns the path of the call's socket.
  Result<Path> open(CallId id);
  // Also ends the connections that the plugin has left open.
  void close(CallId id);
  // The session's own operations share this queue.
  Completions& completions() { return *completions_; }

 private:
  struct Listener {
    std::optional<ReadWatch> socket;
    std::map<std::string, UniqueFd> connections;  // Duplicates, by gRPC's name for the peer.
    std::size_t accepted = 0;
  };
  struct Update;

  Path socket_path(CallId id) const;
  bool accept(CallId id, int listening_fd);
  void await_update();
  void on_update(const std::shared_ptr<Update>& update, bool has_message);

  net::Loop& loop_;
  const Path directory_;
  const OnOutput on_output_;
  std::map<CallId, Listener> listeners_;
  std::map<std::string, CallId> calls_by_peer_;
  std::unique_ptr<grpc::AsyncGenericService> service_;
  std::optional<Completions> completions_;
  std::unique_ptr<grpc::Server> server_;
};

}  // namespace dkron::plugin
