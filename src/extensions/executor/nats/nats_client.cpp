// The library never reconnects here: it would buffer a message and send it after its run has ended.
#include "extensions/executor/nats/nats_client.h"

#include <fmt/format.h>
#include <nats/nats.h>

#include <algorithm>
#include <mutex>

#include "extensions/executor/nats/nats_relay.h"

namespace dkron::executor {
namespace {

constexpr milliseconds kNatsConnectLimit{2000};  // Per server, as in Dkron 4.
constexpr std::string_view kNatsSent = "Result: Message successfully sent\n";

template <auto Destroy>
struct NatsDeleter {
  template <class T>
  void operator()(T* object) const {
    Destroy(object);
  }
};
using NatsOptionsPtr = std::unique_ptr<natsOptions, NatsDeleter<natsOptions_Destroy>>;
using NatsMsgPtr = std::unique_ptr<natsMsg, NatsDeleter<natsMsg_Destroy>>;

// The details of this thread's last error, without the library's "(file.c:123): ".
std::string describe_nats_status(natsStatus status) {
  natsStatus last = NATS_OK;
  const char* details = nats_GetLastError(&last);
  if (details == nullptr || last != status) return natsStatus_GetText(status);
  std::string_view text = details;
  if (const std::size_t end = text.find("): "); text.starts_with('(') && end != text.npos)
    text.remove_prefix(end + 3);
  return std::string(text.empty() ? natsStatus_GetText(status) : text);
}

natsStatus set_nats_credentials(natsOptions* options, const NatsServers& servers,
                                const BrokerUrl& url) {
  if (!servers.credentials_file.empty()) {
    return natsOptions_SetUserCredentialsFromFiles(options, servers.credentials_file.c_str(),
                                                   nullptr);
  }
  if (!servers.nkey.empty())
    return natsOptions_SetNKeyFromSeed(options, servers.nkey.c_str(), servers.nkey_file.c_str());
  if (!servers.token.empty()) return natsOptions_SetToken(options, servers.token.c_str());
  if (!servers.user.empty())
    return natsOptions_SetUserInfo(options, servers.user.c_str(), servers.password.c_str());
  if (url.password)
    return natsOptions_SetUserInfo(options, url.user->c_str(), url.password->c_str());
  return url.user ? natsOptions_SetToken(options, url.user->c_str()) : NATS_OK;
}

// Without any of these settings, the library still uses TLS if the server requires it.
natsStatus set_nats_tls(natsOptions* options, const NatsServers& servers, const BrokerUrl& url) {
  const bool requires_tls =
      url.scheme == "tls" || !servers.ca_file.empty() || !servers.certificate_file.empty();
  natsStatus status = requires_tls ? natsOptions_SetSecure(options, true) : NATS_OK;
  if (status == NATS_OK && !servers.ca_file.empty())
    status = natsOptions_LoadCATrustedCertificates(options, servers.ca_file.c_str());
  if (status == NATS_OK && !servers.certificate_file.empty()) {
    status = natsOptions_LoadCertificatesChain(options, servers.certificate_file.c_str(),
                                               servers.key_file.c_str());
  }
  if (status == NATS_OK && servers.skips_verification)
    status = natsOptions_SkipServerVerification(options, true);
  return status;
}

class NatsConnection final : public BlockingConnection {
 public:
  explicit NatsConnection(std::unique_ptr<NatsRelay> relay = nullptr) : relay_(std::move(relay)) {}

  natsStatus open(const NatsServers& servers, const BrokerUrl& url, milliseconds time_left) {
    natsOptions* options = nullptr;
    natsStatus status = natsOptions_Create(&options);
    if (status != NATS_OK) return status;
    const NatsOptionsPtr owner(options);
    natsOptions_SetName(options, "dkron");
    natsOptions_SetAllowReconnect(options, false);
    natsOptions_SetSendAsap(options, true);
    natsOptions_SetTimeout(options, std::min(kNatsConnectLimit, time_left).count());
    natsOptions_SetWriteDeadline(options, kWriteLimit.count());
    natsOptions_SetErrorHandler(options, on_error, nullptr);
    status = natsOptions_SetURL(options,
                                ("nats://" + (relay_ ? relay_->address() : url.address())).c_str());
    if (status == NATS_OK) status = set_nats_credentials(options, servers, url);
    if (status == NATS_OK) status = set_nats_tls(options, servers, url);
    if (status == NATS_OK && relay_)
      status = natsOptions_SetExpectedHostname(options, url.host.c_str());
    natsConnection* connection = nullptr;
    if (status == NATS_OK) status = natsConnection_Connect(&connection, options);
    connection_.reset(connection);
    return status;
  }

  bool is_open() override {
    return natsConnection_Status(connection_.get()) == NATS_CONN_STATUS_CONNECTED;
  }
  bool responds(milliseconds limit) override {
    return natsConnection_FlushTimeout(connection_.get(), limit.count()) == NATS_OK;
  }

  Result<void> send(BlockingCall& call, const NatsMessage& message) {
    natsMsg* built = nullptr;
    natsStatus status = natsMsg_Create(&built, message.subject.c_str(), nullptr,
                                       message.body.data(), static_cast<int>(message.body.size()));
    const NatsMsgPtr owner(built);
    // Servers before 2.2 have no headers, and no streams that would read this one.
    if (status == NATS_OK && natsConnection_HasHeaderSupport(connection_.get()) == NATS_OK)
      status = natsMsgHeader_Set(built, "Nats-Msg-Id", message.id.c_str());
    for (const BrokerField& header : message.headers) {
      if (status == NATS_OK)
        status = natsMsgHeader_Set(built, header.name.c_str(), header.text.c_str());
    }
    if (status != NATS_OK) return failure(status);
    call.set_stage(kConfirmationStage);
    if (message.mode == NatsMessage::Mode::JetStream) return store(call, built);
    return message.mode == NatsMessage::Mode::Request ? request(call, built) : publish(call, built);
  }

 private:
  // Frees the thread of a run whose server has stopped reading.
  static constexpr milliseconds kWriteLimit{30'000};

  // The server handles commands in order, so any error precedes its response to the flush.
  Result<void> publish(BlockingCall& call, natsMsg* message) {
    natsStatus status = natsConnection_PublishMsg(connection_.get(), message);
    if (status == NATS_OK)
      status = natsConnection_FlushTimeout(connection_.get(), call.remaining().count());
    if (status != NATS_OK || server_error()) return failure_after_sending(status);
    call.write(kNatsSent);
    return {};
  }

  Result<void> store(BlockingCall& call, natsMsg* message) {
    if (streams_ == nullptr) {
      jsCtx* context = nullptr;
      const natsStatus status = natsConnection_JetStream(&context, connection_.get(), nullptr);
      if (status != NATS_OK) return failure(status);
      streams_.reset(context);
    }
    jsPubOptions options;
    jsPubOptions_Init(&options);
    options.MaxWait = call.remaining().count();
    jsPubAck* ack = nullptr;
    const natsStatus status = js_PublishMsg(&ack, streams_.get(), message, &options, nullptr);
    const std::unique_ptr<jsPubAck, NatsDeleter<jsPubAck_Destroy>> owner(ack);
    if (status == NATS_NO_RESPONDERS)
      return fail(ErrorCode::NotFound, "error publishing to NATS: no stream stores this subject");
    if (status != NATS_OK) return failure_after_sending(status);
    // A plain subscriber may reply with any JSON.
    if (ack->Stream == nullptr)
      return fail(ErrorCode::Corrupt, "error publishing to NATS: the reply is not from a stream");
    call.write(fmt::format("{}Stream: {}, sequence: {}{}\n", kNatsSent, ack->Stream, ack->Sequence,
                           ack->Duplicate ? " (duplicate)" : ""));
    return {};
  }

  Result<void> request(BlockingCall& call, natsMsg* message) {
    natsMsg* reply = nullptr;
    const natsStatus status =
        natsConnection_RequestMsg(&reply, connection_.get(), message, call.remaining().count());
    const NatsMsgPtr owner(reply);
    if (status != NATS_OK) return failure_after_sending(status);
    call.write(kNatsSent);
    call.write({natsMsg_GetData(reply), static_cast<std::size_t>(natsMsg_GetDataLength(reply))});
    return {};
  }

  std::optional<std::string> server_error() {
    const char* text = nullptr;
    const natsStatus status = natsConnection_GetLastError(connection_.get(), &text);
    if (status == NATS_OK) return std::nullopt;
    return text != nullptr && *text != '\0' ? text : natsStatus_GetText(status);
  }

  Result<void> failure(natsStatus status) {
    const std::string own = describe_nats_status(status);
    return fail(ErrorCode::Unavailable,
                "error publishing to NATS: " + server_error().value_or(own));
  }

  // Only a refusal by the library, the server or a stream (NATS_ERR) proves that the message was
  // not published. The server names a forbidden subject only in the text of its error.
  Result<void> failure_after_sending(natsStatus status) {
    Result<void> failed = failure(status);
    const bool is_refused =
        status == NATS_MAX_PAYLOAD || status == NATS_NO_RESPONDERS || status == NATS_ERR ||
        server_error().value_or("").find("Violation for Publish") != std::string::npos;
    if (is_refused) return failed;
    return fail_unconfirmed(failed.error());
  }

  // A request that the server forbids gets no reply. Closing wakes the thread that waits for one.
  static void on_error(natsConnection* connection, natsSubscription*, natsStatus, void*) noexcept {
    natsConnection_Close(connection);
  }

  std::unique_ptr<NatsRelay> relay_;  // Usually null.
  std::unique_ptr<natsConnection, NatsDeleter<natsConnection_Destroy>> connection_;
  std::unique_ptr<jsCtx, NatsDeleter<jsCtx_Destroy>> streams_;
};

}  // namespace

ConnectResult connect_to_nats(BlockingCall& call, const NatsServers& servers) {
  // The library initializes itself on first use, but fails if two threads do that at once.
  static std::once_flag initialized;
  std::call_once(initialized, [] { nats_Open(-1); });
  std::string causes;
  for (const BrokerUrl& url : servers.urls) {
    if (call.is_abandoned()) break;
    auto connection = std::make_unique<NatsConnection>();
    natsStatus status = connection->open(servers, url, call.remaining());
    if (status == NATS_SECURE_CONNECTION_WANTED) {
      if (auto relay = NatsRelay::open(url, std::min(kNatsConnectLimit, call.remaining()))) {
        connection = std::make_unique<NatsConnection>(std::move(relay));
        status = connection->open(servers, url, call.remaining());
      }
    }
    if (status == NATS_OK) return connection;
    causes.append(causes.empty() ? "" : "; ").append(url.address()).append(": ");
    causes.append(describe_nats_status(status));
  }
  return fail(ErrorCode::Unavailable, "error connecting to NATS: " + causes);
}

Result<void> publish_to_nats(BlockingCall& call, BlockingConnection& connection,
                             const NatsMessage& message) {
  return static_cast<NatsConnection&>(connection).send(call, message);
}

}  // namespace dkron::executor
