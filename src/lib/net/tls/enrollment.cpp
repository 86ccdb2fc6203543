#include "lib/net/tls/enrollment.h"

#include <netdb.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>

#include "lib/base/clock.h"
#include "lib/base/text/numbers.h"
#include "lib/base/try.h"
#include "lib/net/tls/certificate_check.h"
#include "lib/net/tls/certificate_info.h"
#include "lib/net/tls/certificate_pem.h"
#include "lib/net/tls/tls_stream.h"

namespace dkron::net {
namespace {

constexpr std::size_t kFrameHeaderBytes = 4;
constexpr Duration kEnrollmentHandshakeTimeout = seconds(3);
constexpr std::size_t kNamedFingerprintDigits = 32;  // A DNS label cannot hold all 64.

std::string to_frame(const std::string& message) {
  std::string frame;
  for (const unsigned shift : {24U, 16U, 8U, 0U})
    frame += static_cast<char>(message.size() >> shift);
  return frame + message;
}

Result<bool> has_whole_frame(const std::string& bytes) {
  if (bytes.size() < kFrameHeaderBytes) return false;
  const std::size_t size = big_endian(std::string_view(bytes).substr(0, kFrameHeaderBytes));
  if (size > kEnrollmentLimitBytes) return fail(ErrorCode::TooLarge, "the message exceeds 1 MiB");
  return bytes.size() >= kFrameHeaderBytes + size;
}

class EnrollmentClient {
 public:
  explicit EnrollmentClient(const EnrollmentCall& call) : call_(call) {}

  Result<std::string> exchange(const std::string& request) {
    deadline_ = system_clock().steady() + kEnrollmentHandshakeTimeout;
    DK_TRY(connect());
    DK_TRY(shake_hands());
    deadline_ = system_clock().steady() + kEnrollmentTimeout;
    const std::string frame = to_frame(request);
    DK_TRY(complete(
        [&] { return ::SSL_write(session_.get(), frame.data(), static_cast<int>(frame.size())); }));
    std::array<char, kChunkBytes> chunk{};
    for (std::string response;;) {
      DK_ASSIGN(const auto size,
                complete([&] { return ::SSL_read(session_.get(), chunk.data(), chunk.size()); }));
      response.append(chunk.data(), size);
      DK_ASSIGN(const bool is_whole, has_whole_frame(response));
      if (is_whole) return response.substr(kFrameHeaderBytes);
    }
  }

 private:
  Result<void> wait_for(short events) const {
    constexpr int kCancelCheckMs = 100;
    pollfd entry{socket_.get(), events, 0};
    while (system_clock().steady() < deadline_) {
      if (call_.is_canceled != nullptr && *call_.is_canceled) break;
      if (::poll(&entry, 1, kCancelCheckMs) > 0) return {};
    }
    return fail(ErrorCode::Unavailable, "it did not respond in time");
  }

  Result<std::size_t> complete(const std::function<int()>& operation) const {
    while (true) {
      ::ERR_clear_error();
      const int result = operation();
      if (result > 0) return static_cast<std::size_t>(result);
      const int error = ::SSL_get_error(session_.get(), result);
      ::ERR_clear_error();
      if (error != SSL_ERROR_WANT_READ && error != SSL_ERROR_WANT_WRITE)
        return fail(ErrorCode::Unavailable, "it closed the connection, or does not accept joins");
      DK_TRY(wait_for(error == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT));
    }
  }

  Result<void> connect() {
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    hints.ai_flags = AI_NUMERICHOST;
    addrinfo* found = nullptr;
    if (::getaddrinfo(call_.host.c_str(), std::to_string(call_.port).c_str(), &hints, &found) != 0)
      return invalid("it is not an IP address");
    const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(found, &::freeaddrinfo);
    socket_ = UniqueFd(::socket(found->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (::connect(socket_.get(), found->ai_addr, found->ai_addrlen) != 0 && errno != EINPROGRESS)
      return fail_errno("connect", errno);
    DK_TRY(wait_for(POLLOUT));
    int error = 0;
    socklen_t size = sizeof error;
    ::getsockopt(socket_.get(), SOL_SOCKET, SO_ERROR, &error, &size);
    if (error != 0) return fail_errno("connect", error);
    return {};
  }

  Result<void> verify(X509_STORE_CTX* presented) const {
    X509* leaf = ::X509_STORE_CTX_get0_cert(presented);
    const auto* chain = ::X509_STORE_CTX_get0_untrusted(presented);
    for (int i = 0; i < sk_X509_num(chain); ++i) {
      X509* authority = sk_X509_value(chain, i);
      if (!std::ranges::contains(call_.authorities, inspect_certificate(authority).fingerprint))
        continue;
      DK_TRY(verify_chain(to_pem(leaf), to_pem(authority)));
      if (call_.check_server) DK_TRY(call_.check_server(to_pem(leaf)));
      return check_node(leaf, {.is_server = true, .needs_role = true, .revoked = call_.revoked});
    }
    return invalid("its CA does not match the cluster's fingerprint");
  }

  // TLS 1.3 verifies the server before the client sends its own certificate.
  Result<void> shake_hands() {
    const std::unique_ptr<SSL_CTX, void (*)(SSL_CTX*)> context(::SSL_CTX_new(::TLS_client_method()),
                                                               &::SSL_CTX_free);
    SSL_CTX_set_min_proto_version(context.get(), TLS1_3_VERSION);
    ::SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
    const auto on_certificate = [](X509_STORE_CTX* presented, void* self) {
      auto& client = *static_cast<EnrollmentClient*>(self);
      client.verified_ = client.verify(presented);
      return client.verified_ ? 1 : 0;
    };
    ::SSL_CTX_set_cert_verify_callback(context.get(), on_certificate, this);
    session_.reset(::SSL_new(context.get()));
    SSL* session = session_.get();
    if (call_.authorities.empty() ||
        ::SSL_use_certificate(session, pem::read_certificate(call_.own.certificate).get()) != 1 ||
        ::SSL_use_PrivateKey(session, pem::read_key(call_.own.key).get()) != 1)
      return invalid("this node's key or certificate is damaged");
    const std::string name =
        call_.authorities.front().substr(0, kNamedFingerprintDigits).append(kEnrollmentDomain);
    SSL_set_tlsext_host_name(session, name.c_str());
    BIO* bio = make_socket_bio(socket_.get());
    ::SSL_set_bio(session, bio, bio);
    const auto done = complete([session] { return ::SSL_connect(session); });
    if (!verified_) return fail(ErrorCode::Unauthenticated, verified_.error().message);
    return done.transform([](std::size_t) {});
  }

  const EnrollmentCall& call_;
  Duration deadline_{0};
  UniqueFd socket_;
  std::unique_ptr<SSL, void (*)(SSL*)> session_{nullptr, &::SSL_free};
  Result<void> verified_;
};

}  // namespace

Result<std::string> call_enrollment(const EnrollmentCall& call, const std::string& request) {
  return EnrollmentClient(call).exchange(request);
}

void EnrollmentListener::accept(UniqueFd socket, PeerIdentity peer) {
  if (connections_.size() >= kConnectionsLimit) connections_.erase(connections_.begin());
  const std::uint64_t id = ++last_id_;
  Connection& connection = connections_[id] = {std::move(socket),  std::move(peer),   "", nullptr,
                                               loop_.make_timer(), loop_.make_timer()};
  connection.deadline->start(kEnrollmentTimeout, [this, id] { connections_.erase(id); });
  read(id);
}

void EnrollmentListener::read(std::uint64_t id) {
  Connection& connection = connections_.at(id);
  connection.watch = nullptr;
  std::array<char, kChunkBytes> chunk{};
  const ssize_t size = ::recv(connection.socket.get(), chunk.data(), chunk.size(), MSG_DONTWAIT);
  const bool is_closed = size == 0 || (size < 0 && errno != EAGAIN && errno != EINTR);
  if (size > 0) connection.bytes.append(chunk.data(), static_cast<std::size_t>(size));
  const auto is_whole = has_whole_frame(connection.bytes);
  if (is_closed || !is_whole) {
    connections_.erase(id);
  } else if (!*is_whole) {
    connection.watch = loop_.watch_readable(connection.socket.get(), [this, id] { read(id); });
  } else {
    const PeerIdentity peer = std::move(connection.peer);
    handler_(peer, connection.bytes.substr(kFrameHeaderBytes), [this, id](const auto& response) {
      if (!connections_.contains(id)) return;
      connections_.at(id).bytes = to_frame(response);
      write(id);
    });
  }
}

void EnrollmentListener::write(std::uint64_t id) {
  Connection& connection = connections_.at(id);
  std::string& bytes = connection.bytes;
  const ssize_t size = ::send(connection.socket.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
  if (size > 0) bytes.erase(0, static_cast<std::size_t>(size));
  if (bytes.empty() || (size < 0 && errno != EAGAIN && errno != EINTR)) {
    connections_.erase(id);
  } else {
    connection.retry->start(milliseconds(10), [this, id] { write(id); });
  }
}

}  // namespace dkron::net
