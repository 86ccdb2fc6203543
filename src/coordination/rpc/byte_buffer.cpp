#include "coordination/rpc/byte_buffer.h"

#include <google/protobuf/message.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <grpcpp/support/byte_buffer.h>

namespace dkron::rpc {

grpc::ByteBuffer to_byte_buffer(const google::protobuf::Message& message) {
  grpc::ByteBuffer bytes;
  bool owns_buffer = false;
  grpc::GenericSerialize<grpc::ProtoBufferWriter, google::protobuf::Message>(message, &bytes,
                                                                             &owns_buffer);
  return bytes;
}

}  // namespace dkron::rpc
