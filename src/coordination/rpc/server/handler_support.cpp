#include "coordination/rpc/server/handler_support.h"

#include <google/protobuf/empty.pb.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/codegen/proto_utils.h>

#include "coordination/rpc/metadata.h"
#include "coordination/rpc/write_options.h"
#include "domain/auth/rate_limit.h"
#include "lib/base/checksum.h"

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

void reply_on_worker(ServerService& server, const Task& reply) {
  server.check_stored(
      [reply](const store::Reader&) {
        reply();
        return Result<void>();
      },
      [reply](const Result<void>& ran) {
        if (!ran) reply();
      });
}

state::WriteOptions write_options_of(const CallPtr& call) {
  state::WriteOptions options =
      read_write_options(call->metadata(kOnlyIfKey), call->metadata(kRepeatableKey),
                         call->metadata(kByKey), call->metadata(kProofKey));
  const Caller* caller = call->caller();
  if (caller == nullptr) return options;
  const auth::Principal& principal = *caller->audit.caller;
  const bool is_anonymous = principal.kind == auth::Principal::Kind::Anonymous;
  if (call->info().is_server && (is_anonymous || !options.by.empty())) return options;
  options.by = auth::host_of(caller->audit.address);
  if (!is_anonymous) options.by.insert(0, principal.describe() + " from ");
  options.proof = principal.proof;
  // Each caller has its own request ids, so that none can get the result of another's request.
  if (std::uint64_t& id = options.repeatable.request_id; id != 0)
    id = checksum64(principal.accessor + principal.name + '\n' + std::to_string(id)) | 1U;
  return options;
}

}  // namespace dkron::rpc
