// GenericService: handles the calls that no generated service takes. It serves version v1 of server
// reflection and refuses everything else. Calls run on gRPC's threads.
#pragma once

#include <memory>

namespace grpc {
class Server;
class ServerBuilder;
}  // namespace grpc

namespace dkron::rpc {

class GenericService {
 public:
  GenericService();
  ~GenericService();  // After the server has shut down.

  void register_with(grpc::ServerBuilder& builder);
  // Call it before the server accepts its first connection.
  void start(grpc::Server& server);

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace dkron::rpc
