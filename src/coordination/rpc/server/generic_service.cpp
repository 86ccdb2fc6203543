#include "coordination/rpc/server/generic_service.h"

#include <grpcpp/alarm.h>
#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/grpcpp.h>

#include <algorithm>
#include <atomic>
#include <string>

#include "coordination/rpc/status.h"

namespace dkron::rpc {
namespace {

constexpr char kReflectionV1[] = "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo";
constexpr char kReflectionV1Alpha[] =
    "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo";
constexpr std::int64_t kFirstMessageLimitMs = 500;

// Refuses a call after its first message, because some clients report a stream that ends while they
// write as broken. A client that sends nothing is refused after kFirstMessageLimitMs.
class UnknownCall final : public grpc::ServerGenericBidiReactor {
 public:
  static UnknownCall* start(const std::string& path) {  // "/types.v1.Dkron/GetJob"
    const auto call = std::make_shared<UnknownCall>();
    call->service_ =
        path.substr(path.empty() ? 0 : 1, std::max<std::size_t>(path.rfind('/'), 1) - 1);
    call->self_ = call;
    call->StartRead(&call->message_);
    call->alarm_.Set(gpr_time_from_millis(kFirstMessageLimitMs, GPR_TIMESPAN),
                     [weak = std::weak_ptr(call)](bool has_expired) {
                       if (const auto self = has_expired ? weak.lock() : nullptr) self->refuse();
                     });
    return call.get();
  }

  void OnReadDone(bool /*ok*/) override { refuse(); }
  void OnDone() override { const auto last_owner = std::move(self_); }

 private:
  void refuse() {
    if (!is_refused_.exchange(true))
      Finish(grpc::Status(grpc::StatusCode::UNIMPLEMENTED,
                          fit_error_text("unknown service " + service_)));
  }

  std::shared_ptr<UnknownCall> self_;  // Until gRPC is done with the call.
  std::string service_;
  grpc::ByteBuffer message_;
  grpc::Alarm alarm_;
  std::atomic<bool> is_refused_ = false;
};

// Debian 12's gRPC implements only v1alpha, whose messages are identical to those of v1. So each
// request becomes one call of that service, within the process.
class ReflectionCall final : public grpc::ServerGenericBidiReactor {
 public:
  explicit ReflectionCall(std::shared_ptr<grpc::Channel> channel) : stub_(std::move(channel)) {
    StartRead(&request_);
  }

  void OnReadDone(bool ok) override {
    if (!ok) return Finish(grpc::Status::OK);
    const auto context = std::make_shared<grpc::ClientContext>();
    stub_.UnaryCall(context.get(), kReflectionV1Alpha, {}, &request_, &response_,
                    [this, context](const grpc::Status& status) {
                      if (!status.ok()) return Finish(status);
                      StartWrite(&response_);
                    });
  }
  void OnWriteDone(bool ok) override {
    if (!ok) return Finish(grpc::Status::CANCELLED);
    request_.Clear();
    response_.Clear();
    StartRead(&request_);
  }
  void OnDone() override { delete this; }

 private:
  grpc::GenericStub stub_;
  grpc::ByteBuffer request_;
  grpc::ByteBuffer response_;
};

}  // namespace

class GenericService::Impl final : public grpc::CallbackGenericService {
 public:
  grpc::ServerGenericBidiReactor* CreateReactor(
      grpc::GenericCallbackServerContext* context) override {
    if (context->method() == kReflectionV1) return new ReflectionCall(channel);
    return UnknownCall::start(context->method());
  }

  std::shared_ptr<grpc::Channel> channel;  // To this server.
};

GenericService::GenericService() : impl_(std::make_unique<Impl>()) {}
GenericService::~GenericService() = default;

void GenericService::register_with(grpc::ServerBuilder& builder) {
  builder.RegisterCallbackGenericService(impl_.get());
}

void GenericService::start(grpc::Server& server) {
  impl_->channel = server.InProcessChannel(grpc::ChannelArguments());
}

}  // namespace dkron::rpc
