#include "coordination/rpc/server/server_call.h"

#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <grpcpp/support/byte_buffer.h>
#include <grpcpp/support/server_callback.h>

#include "coordination/rpc/metadata.h"
#include "coordination/rpc/status.h"
#include "lib/base/error_detail.h"
#include "lib/base/text/unknown_outcome.h"

namespace dkron::rpc {

std::string read_metadata(const grpc::CallbackServerContext& context, const char* key) {
  const auto& all = context.client_metadata();
  const auto found = all.find(key);
  return found == all.end() ? "" : std::string(found->second.data(), found->second.size());
}

CallInfo read_call_info(const grpc::CallbackServerContext& context) {
  return {read_metadata(context, kForwardedKey) == "1", read_metadata(context, kNodeKey)};
}

void add_error(grpc::CallbackServerContext& context, const Error& error, bool has_other_text) {
  context.AddTrailingMetadata(kCodeKey, std::string(to_string(error.code)));
  context.AddTrailingMetadata(kDetailKey, std::string(to_string(error.detail)));
  if (has_other_text) context.AddTrailingMetadata(kTextKey, fit_error_text(error.message));
}

Call::Call(std::shared_ptr<OpenSet<Call>> open, Parts parts, CallInfo info)
    : open_(std::move(open)), parts_(parts), info_(std::move(info)) {}

Call::~Call() {
  open_->remove(this);
  fail({ErrorCode::OutcomeUnknown, kShuttingDown});
}

const auth::Grant& Call::grant() const {
  static const auth::Grant kOfNode(auth::unrestricted_principal());
  return caller_ == nullptr ? kOfNode : caller_->grant;
}

void Call::report(auth::AuditOutcome outcome) const {
  if (caller_ == nullptr) return;
  auth::AuditEvent event = caller_->audit;
  event.outcome = outcome;
  caller_->on_end(std::move(event));
}

void Call::reply(const google::protobuf::Message& response) {
  if (!claim()) return;
  report(auth::AuditOutcome::Succeeded);
  bool own_buffer = false;
  const grpc::Status status =
      grpc::GenericSerialize<grpc::ProtoBufferWriter, google::protobuf::Message>(
          response, &parts_.response, &own_buffer);
  if (parts_.server != nullptr)
    parts_.context.AddTrailingMetadata(kAppliedKey, std::to_string(parts_.server->applied_index()));
  parts_.reactor.Finish(status);
}

void Call::fail(const Error& error, std::string_view text, int status_code) {
  if (!claim()) return;
  report(auth::outcome_of(error.code));
  std::string shown(text.empty() ? std::string_view(error.message) : text);
  if (error.code == ErrorCode::OutcomeUnknown) shown = as_unknown_outcome(shown);
  add_error(parts_.context, error, shown != error.message);
  const grpc::Status status = to_status(error, shown);
  parts_.reactor.Finish(status_code < 0 ? status
                                        : grpc::Status(static_cast<grpc::StatusCode>(status_code),
                                                       status.error_message()));
}

}  // namespace dkron::rpc
