#include "rpc/handler_support.h"

#include <google/protobuf/empty.pb.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/codegen/proto_utils.h>

namespace dkron::rpc {

void refuse(const CallPtr& call, const std::string& why) {
  call->fail({ErrorCode::InvalidArgument, why}, {}, grpc::StatusCode::INVALID_ARGUMENT);
}

bool parse_into(const CallPtr& call, const grpc::ByteBuffer& request,
                google::protobuf::Message* message) {
  grpc::ByteBuffer bytes(request);  // Shares the memory.
  if (grpc::SerializationTraits<google::protobuf::Message>::Deserialize(&bytes, message).ok())
    return true;
  refuse(call, "the request is not a valid message");
  return false;
}

OnDone reply_empty(const CallPtr& call) {
  return [call](const Result<void>& done) {
    if (done) {
      call->reply(google::protobuf::Empty());
    } else {
      call->fail(done.error());
    }
  };
}

}  // namespace dkron::rpc
