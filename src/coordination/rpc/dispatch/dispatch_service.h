// DispatchCall: the node's side of a leader's dispatch stream (dispatcher.h).
//
// Each run on the stream gets a RunStream of its own, as if it had arrived in an AgentRun call, and
// that RunStream can also carry the run's result. Thread-safe.
#pragma once

#include <functional>
#include <memory>

#include "coordination/rpc/calls.h"
#include "coordination/rpc/server/server_call.h"
#include "lib/base/task_loop.h"

namespace grpc {
template <class Request, class Response>
class ServerBidiReactor;
}  // namespace grpc

namespace dkron::rpc {

class DispatchCall {
 public:
  using Reactor = grpc::ServerBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer>;
  // Called on the main loop.
  using OnRun = std::function<void(RunRequest&&, std::shared_ptr<RunStream>)>;

  // A progress report waits this long, so that it shares a message with the result of a short run.
  static constexpr Duration kProgressDelay = milliseconds(5);

  static std::shared_ptr<DispatchCall> make(TaskLoop& loop,
                                            std::shared_ptr<OpenSet<DispatchCall>> open,
                                            grpc::CallbackServerContext& context);
  virtual ~DispatchCall() = default;

  virtual Reactor* reactor() = 0;  // It lives until gRPC is done with it.
  // Starts reading requests.
  virtual void serve(OnRun on_run) = 0;
  // Ends the stream. Its runs continue.
  virtual void finish(const Error& error) = 0;
};

}  // namespace dkron::rpc
