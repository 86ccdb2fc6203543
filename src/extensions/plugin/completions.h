// Completions: runs the callbacks of a gRPC completion queue on a loop, so that a session needs no
// locks. A thread of its own waits on the queue. All methods belong to the loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <unordered_map>

#include "lib/net/loop.h"

namespace grpc {
class ByteBuffer;
class ServerCompletionQueue;
}  // namespace grpc

namespace dkron::plugin {

class Completions {
 public:
  Completions(net::Loop& loop, std::unique_ptr<grpc::ServerCompletionQueue> queue);
  // Every operation must be complete or canceled. The remaining callbacks are dropped.
  ~Completions();

  grpc::ServerCompletionQueue* queue() { return queue_.get(); }
  // The tag for one operation. The callback should own whatever the operation writes to.
  using Callback = std::function<void(bool ok)>;
  void* tag(Callback callback);

 private:
  using Pending = std::unordered_map<void*, std::unique_ptr<Callback>>;
  std::unique_ptr<grpc::ServerCompletionQueue> queue_;
  std::shared_ptr<Pending> pending_ = std::make_shared<Pending>();
  std::thread thread_;
};

grpc::ByteBuffer to_buffer(const std::string& bytes);
std::string from_buffer(const grpc::ByteBuffer& buffer);

}  // namespace dkron::plugin
