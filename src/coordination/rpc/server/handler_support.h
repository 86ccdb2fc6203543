// What the files that implement Handlers share. Called on gRPC's threads.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "coordination/rpc/calls.h"
#include "coordination/rpc/server/server_call.h"

namespace dkron::rpc {

void refuse(const CallPtr& call, const std::string& why);

// False: the call has been refused.
bool parse_into(const CallPtr& call, const grpc::ByteBuffer& request,
                google::protobuf::Message* message);

template <class Message>
std::optional<Message> parse(const CallPtr& call, const grpc::ByteBuffer& request) {
  std::optional<Message> message(std::in_place);
  if (!parse_into(call, request, &*message)) message.reset();
  return message;
}

OnDone reply_empty(const CallPtr& call);

// The caller is the one that was authenticated, unless a server passes on another's write.
state::WriteOptions write_options_of(const CallPtr& call);

// For a response that could stall the main loop. Without a free worker, as on a fenced server, the
// main loop builds it after all.
void reply_on_worker(ServerService& server, const Task& reply);

}  // namespace dkron::rpc
