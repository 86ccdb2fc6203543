#include "extensions/executor/grpc/grpc_channel.h"

#include <grpcpp/create_channel.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/security/tls_credentials_options.h>
#include <openssl/pem.h>

#include <chrono>
#include <deque>
#include <filesystem>
#include <utility>
#include <vector>

#include "lib/base/file.h"
#include "lib/net/dead_peer.h"
#include "lib/net/tls/certificate_pem.h"
#include "lib/net/tls/client_trust.h"

namespace dkron::executor {
namespace {

constexpr std::size_t kGrpcPemLimitBytes = std::size_t{4} << 20;
// How soon a waiting thread notices that its run was abandoned.
constexpr milliseconds kGrpcPollInterval{50};

gpr_timespec grpc_time_after(milliseconds time) {
  return gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC),
                      gpr_time_from_millis(time.count(), GPR_TIMESPAN));
}

class QueueStream final : public GrpcStream {
 public:
  // `call` may be null.
  QueueStream(grpc::GenericStub& stub, const std::string& path, const GrpcMetadata& metadata,
              milliseconds limit, const BlockingCall* call)
      : call_(call), expires_at_(std::chrono::steady_clock::now() + limit) {
    context_.set_deadline(grpc_time_after(limit));
    for (const auto& [name, value] : metadata) context_.AddMetadata(name, value);
    stream_ = stub.PrepareCall(&context_, path, &queue_);
    stream_->StartCall(writing_.start());
  }
  ~QueueStream() override {
    if (!is_finished_) {
      context_.TryCancel();
      finish();
    }
    queue_.Shutdown();
    void* tag = nullptr;
    for (bool ok = false; queue_.Next(&tag, &ok);) {
    }
  }

  void send(std::string message) override { unsent_.push_back(std::move(message)); }
  void end_requests() override { must_end_requests_ = true; }

  std::optional<std::string> receive() override {
    grpc::ByteBuffer buffer;
    stream_->Read(&buffer, reading_.start());
    while (reading_.is_pending) {
      if (!writing_.is_pending && writing_.ok) write_next();
      wait_for_event();
    }
    grpc::Slice slice;
    if (!reading_.ok || !buffer.DumpToSingleSlice(&slice).ok()) return std::nullopt;
    return std::string(slice.begin(), slice.end());
  }

  GrpcStatus finish() override {
    is_finished_ = true;
    grpc::Status status;
    stream_->Finish(&status, reading_.start());
    while (reading_.is_pending || writing_.is_pending) wait_for_event();
    return {status.error_code(), status.error_message(),
            std::chrono::steady_clock::now() + milliseconds(10) >= expires_at_ &&
                status.error_code() == grpc::StatusCode::DEADLINE_EXCEEDED};
  }

 private:
  // The library allows one operation at a time in each direction. Its address is the tag.
  struct Operation {
    bool is_pending = false;
    bool ok = false;

    void* start() {
      is_pending = true;
      return this;
    }
  };

  void write_next() {
    if (!unsent_.empty()) {
      const grpc::Slice slice(unsent_.front());
      unsent_.pop_front();
      stream_->Write(grpc::ByteBuffer(&slice, 1), writing_.start());
    } else if (std::exchange(must_end_requests_, false)) {
      stream_->WritesDone(writing_.start());
    }
  }

  void wait_for_event() {
    if (call_ != nullptr && call_->is_abandoned()) context_.TryCancel();
    void* tag = nullptr;
    bool ok = false;
    const auto result = queue_.AsyncNext(&tag, &ok, grpc_time_after(kGrpcPollInterval));
    if (result == grpc::CompletionQueue::GOT_EVENT) *static_cast<Operation*>(tag) = {false, ok};
  }

  const BlockingCall* call_;
  const std::chrono::steady_clock::time_point expires_at_;
  grpc::CompletionQueue queue_;
  grpc::ClientContext context_;
  std::unique_ptr<grpc::GenericClientAsyncReaderWriter> stream_;
  Operation reading_;
  Operation writing_;
  std::deque<std::string> unsent_;
  bool must_end_requests_ = false;
  bool is_finished_ = false;
};

class LibraryChannel final : public GrpcChannel {
 public:
  explicit LibraryChannel(const std::shared_ptr<grpc::Channel>& channel)
      : channel_(channel), stub_(channel) {}

  Result<void> wait_until_ready(const BlockingCall& call) {
    while (!call.is_abandoned()) {
      const grpc_connectivity_state state = channel_->GetState(true);
      if (state == GRPC_CHANNEL_READY) return {};
      // The library reveals why it cannot connect only in the status of a call.
      if (state == GRPC_CHANNEL_TRANSIENT_FAILURE || state == GRPC_CHANNEL_SHUTDOWN)
        return fail(ErrorCode::Unavailable, probe(call.remaining(), &call).message);
      channel_->WaitForStateChange(state, grpc_time_after(kGrpcPollInterval));
    }
    return fail(ErrorCode::Canceled, "the run has ended");
  }

  bool is_open() override { return channel_->GetState(false) == GRPC_CHANNEL_READY; }
  // A server that has no health service, or refuses the request, has responded all the same.
  bool responds(milliseconds limit) override {
    const int code = probe(limit, nullptr).code;
    return code != grpc::StatusCode::UNAVAILABLE && code != grpc::StatusCode::DEADLINE_EXCEEDED;
  }

  std::unique_ptr<GrpcStream> open(const BlockingCall& call, const std::string& path,
                                   const GrpcMetadata& metadata) override {
    return std::make_unique<QueueStream>(stub_, path, metadata, call.remaining(), &call);
  }

 private:
  GrpcStatus probe(milliseconds limit, const BlockingCall* call) {
    QueueStream stream(stub_, "/grpc.health.v1.Health/Check", {}, limit, call);
    stream.send("");
    stream.end_requests();
    while (stream.receive()) {
    }
    return stream.finish();
  }

  std::shared_ptr<grpc::Channel> channel_;
  grpc::GenericStub stub_;
};

bool has_pem_block(const std::string& text, std::string_view mark) {
  if (mark == "CERTIFICATE") return net::pem::read_certificate(text) != nullptr;
  // An empty passphrase keeps OpenSSL from asking for one at the terminal.
  std::string passphrase;
  const net::pem::KeyPtr key(
      PEM_read_bio_PrivateKey(net::pem::open_text(text).get(), nullptr, nullptr, passphrase.data()),
      &EVP_PKEY_free);
  return key != nullptr;
}

Result<void> read_grpc_pem(const char* setting, const std::string& path, std::string_view mark,
                           std::string* pem) {
  if (path.empty()) return {};
  auto text = read_grpc_file(path, kGrpcPemLimitBytes);
  if (text && !has_pem_block(*text, mark))
    text = invalid(path + " has no valid " + std::string(mark) + " block in PEM format");
  if (!text) return invalid(setting + (": " + text.error().message));
  *pem = std::move(*text);
  return {};
}

std::shared_ptr<grpc::ChannelCredentials> make_unverified_credentials(
    const grpc::SslCredentialsOptions& pems) {
  namespace tls = grpc::experimental;
  tls::TlsChannelCredentialsOptions options;
  options.set_verify_server_certs(false);
  options.set_check_call_host(false);
  options.set_certificate_verifier(std::make_shared<tls::NoOpCertificateVerifier>());
  if (!pems.pem_cert_chain.empty()) {
    options.set_certificate_provider(std::make_shared<tls::StaticDataCertificateProvider>(
        std::vector<tls::IdentityKeyCertPair>{{pems.pem_private_key, pems.pem_cert_chain}}));
    options.watch_identity_key_cert_pairs();
  }
  return tls::TlsCredentials(options);
}

Result<std::shared_ptr<grpc::ChannelCredentials>> make_grpc_credentials(const GrpcServer& server) {
  if (!server.uses_tls) return grpc::InsecureChannelCredentials();
  grpc::SslCredentialsOptions pems;
  auto read = read_grpc_pem("tlsRootCAsFile", server.ca_file, "CERTIFICATE", &pems.pem_root_certs);
  if (read) {
    read = read_grpc_pem("tlsCertificateFile", server.certificate_file, "CERTIFICATE",
                         &pems.pem_cert_chain);
  }
  if (read) {
    read = read_grpc_pem("tlsCertificateKeyFile", server.key_file, "PRIVATE KEY",
                         &pems.pem_private_key);
  }
  if (!read) return fail(read.error());
  if (server.skips_verification) return make_unverified_credentials(pems);
  if (server.ca_file.empty()) pems.pem_root_certs = net::roots_from_environment();
  return grpc::SslCredentials(pems);
}

}  // namespace

std::string GrpcStatus::describe() const {
  return grpc_code_name(code).append(message.empty() ? "" : ": ").append(message);
}

ConnectResult connect_to_grpc(const BlockingCall& call, const GrpcServer& server) {
  const auto credentials = make_grpc_credentials(server);
  if (!credentials) return fail(credentials.error());
  grpc::ChannelArguments arguments;
  arguments.SetUserAgentPrefix("dkron");
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, net::kForeignPingIntervalMs);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, net::kForeignPingTimeoutMs);
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  // Neither the library nor a policy published in DNS may send a request twice.
  arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);
  arguments.SetInt(GRPC_ARG_SERVICE_CONFIG_DISABLE_RESOLUTION, 1);
  // Otherwise a new channel would share a stale connection, or the backoff of a failed one.
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  // A fixed flow-control window bounds what a fast stream can buffer here.
  arguments.SetInt(GRPC_ARG_HTTP2_BDP_PROBE, 0);
  arguments.SetInt(GRPC_ARG_ENABLE_CHANNELZ, 0);
  arguments.SetInt(GRPC_ARG_MAX_METADATA_SIZE, static_cast<int>(kGrpcMetadataLimitBytes));
  arguments.SetMaxReceiveMessageSize(kGrpcMessageLimitBytes);
  // The scheme keeps a host that is named "unix" or "xds" from selecting another resolver.
  auto channel = std::make_unique<LibraryChannel>(
      grpc::CreateCustomChannel("dns:///" + server.address, *credentials, arguments));
  const auto ready = channel->wait_until_ready(call);
  if (ready) return channel;
  return fail(ready.error().code,
              "error connecting to " + server.address + ": " + ready.error().message);
}

Result<std::string> read_grpc_file(const std::string& path, std::size_t limit_bytes) {
  std::error_code error;
  if (std::filesystem::is_other(path, error)) return invalid(path + " is not a regular file");
  return read_file(path, limit_bytes);
}

}  // namespace dkron::executor
