// Serializes a message for gRPC's generic calls.
#pragma once

namespace google::protobuf {
class Message;
}

namespace grpc {
class ByteBuffer;
}

namespace dkron::rpc {

grpc::ByteBuffer to_byte_buffer(const google::protobuf::Message& message);

}  // namespace dkron::rpc
