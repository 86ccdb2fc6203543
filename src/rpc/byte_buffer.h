// Serializes a message for gRPC's generic calls.
#pragma once

#include <google/protobuf/message.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <grpcpp/support/byte_buffer.h>

namespace dkron::rpc {

inline grpc::ByteBuffer to_byte_buffer(const google::protobuf::Message& message) {
  grpc::ByteBuffer bytes;
  bool owns_buffer = false;
  grpc::GenericSerialize<grpc::ProtoBufferWriter, google::protobuf::Message>(message, &bytes,
                                                                             &owns_buffer);
  return bytes;
}

}  // namespace dkron::rpc
