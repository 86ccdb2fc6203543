// What the files that implement Handlers share. Called on gRPC's threads.
#pragma once

#include <google/protobuf/empty.pb.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/codegen/proto_utils.h>

#include <optional>
#include <string>

#include "rpc/server_call.h"

namespace dkron::rpc {

inline void refuse(const CallPtr& call, const std::string& why) {
  call->fail({ErrorCode::InvalidArgument, why}, {}, grpc::StatusCode::INVALID_ARGUMENT);
}

// Nullopt: the call has been refused.
template <class Message>
std::optional<Message> parse(const CallPtr& call, const grpc::ByteBuffer& request) {
  grpc::ByteBuffer bytes(request);  // Shares the memory.
  std::optional<Message> message(std::in_place);
  if (grpc::SerializationTraits<Message>::Deserialize(&bytes, &*message).ok()) return message;
  refuse(call, "the request is not a valid message");
  return std::nullopt;
}

inline OnDone reply_empty(const CallPtr& call) {
  return [call](const Result<void>& done) {
    if (done) {
      call->reply(google::protobuf::Empty());
    } else {
      call->fail(done.error());
    }
  };
}

}  // namespace dkron::rpc
