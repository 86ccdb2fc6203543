// A connection to a gRPC server, and calls on it that exchange serialized messages.
//
// Everything here blocks, and belongs to the thread of one run at a time.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "extensions/executor/blocking.h"
#include "extensions/executor/grpc/grpc_plan.h"

namespace dkron::executor {

inline constexpr int kGrpcMessageLimitBytes = 8 << 20;

struct GrpcStatus {
  static constexpr int kOk = 0;
  static constexpr int kUnimplemented = 12;

  int code = kOk;
  std::string message;
  bool has_expired = false;  // The call outlived its time limit.

  // "NotFound: no such user".
  std::string describe() const;
};

// One call, of any kind of method. It is canceled on the server when its run is abandoned, or when
// it is destroyed before finish().
class GrpcStream {
 public:
  virtual ~GrpcStream() = default;
  // These two only queue. Sending continues during receive(), so neither direction blocks the
  // other.
  virtual void send(std::string message) = 0;
  virtual void end_requests() = 0;
  // Nullopt when the call has ended.
  virtual std::optional<std::string> receive() = 0;
  // Once, after receive() has returned nullopt.
  virtual GrpcStatus finish() = 0;
};

class GrpcChannel : public BlockingConnection {
 public:
  // `path` is /package.Service/Method. The stream must not outlive `call`.
  virtual std::unique_ptr<GrpcStream> open(const BlockingCall& call, const std::string& path,
                                           const GrpcMetadata& metadata) = 0;
};

// The connection is a GrpcChannel.
ConnectResult connect_to_grpc(const BlockingCall& call, const GrpcServer& server);

// Reads a file that a setting names. It refuses a pipe or device, which could block forever.
Result<std::string> read_grpc_file(const std::string& path, std::size_t limit_bytes);

}  // namespace dkron::executor
