#include "lib/net/tls/tls_stream.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>
#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <cerrno>
#include <cstddef>

#include "lib/base/random.h"
#include "lib/net/tls/certificate_check.h"
#include "lib/net/tls/certificate_info.h"
#include "lib/net/tls/enrollment.h"

namespace dkron::net {
namespace {

namespace asio = boost::asio;
using ErrorCondition = boost::system::error_code;
using Descriptor = asio::posix::stream_descriptor;

// After so much one connection lets the others have a turn.
constexpr std::size_t kTurnBytes = std::size_t{256} * 1024;

// ---- The socket as OpenSSL sees it; its own would raise SIGPIPE.

int read_socket(BIO* bio, char* data, int size) {
  ::BIO_clear_retry_flags(bio);
  const int fd = static_cast<int>(reinterpret_cast<std::intptr_t>(::BIO_get_data(bio)));
  const ssize_t got = ::recv(fd, data, static_cast<std::size_t>(size), 0);
  if (got < 0 && (errno == EAGAIN || errno == EINTR)) ::BIO_set_retry_read(bio);
  return static_cast<int>(got);
}

int write_socket(BIO* bio, const char* data, int size) {
  ::BIO_clear_retry_flags(bio);
  const int fd = static_cast<int>(reinterpret_cast<std::intptr_t>(::BIO_get_data(bio)));
  const ssize_t sent = ::send(fd, data, static_cast<std::size_t>(size), MSG_NOSIGNAL);
  if (sent < 0 && (errno == EAGAIN || errno == EINTR)) ::BIO_set_retry_write(bio);
  return static_cast<int>(sent);
}

long control_socket(BIO*, int command, long, void*) {
  return command == BIO_CTRL_FLUSH ? 1 : 0;
}

// Clearing an empty queue costs as much as encrypting a small message.
void clear_tls_errors() {
  if (::ERR_peek_error() != 0) ::ERR_clear_error();
}

// HTTP, gRPC and Raft all begin with a capital letter, and no TLS record does.
bool begins_plain_text(char byte) {
  return byte >= 'A' && byte <= 'Z';
}

// The request is read first, because closing a socket with unread data resets the connection.
void refuse_plain_http(int fd) {
  std::array<char, kChunkBytes> bytes;
  const ssize_t size = ::recv(fd, bytes.data(), bytes.size(), MSG_DONTWAIT);
  const std::string_view request(bytes.data(), size > 0 ? static_cast<std::size_t>(size) : 0);
  if (request.find(" HTTP/1.") == request.npos) return;
  const std::string body = kTlsRequiredText;
  const std::string response =
      "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n"
      "Content-Length: " +
      std::to_string(body.size()) + "\r\n\r\n" + body;
  ::send(fd, response.data(), response.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
}

// ---- The connection

class TlsStream final : public std::enable_shared_from_this<TlsStream> {
 public:
  using Done = std::function<void(Result<UniqueFd>)>;

  TlsStream(Loop& loop, std::shared_ptr<ssl_ctx_st> context)
      : loop_(loop),
        context_(std::move(context)),
        session_(::SSL_new(context_.get()), &::SSL_free),
        outer_(loop.context()),
        inner_(loop.context()) {}

  Result<void> open(UniqueFd connection, const TlsRole& role);
  void start(Done done) {
    done_ = std::move(done);
    asio::post(loop_.context(), [self = shared_from_this()] { self->go_on(); });
  }
  Result<void> identify(PeerIdentity* peer);
  void close();
  // Checks the peer against the revocations that `tls` has at the end of the handshake.
  void check_revocations(std::shared_ptr<const Tls> tls) { managed_ = std::move(tls); }
  X509* trusted_peer() {
    return is_open_ && !is_enrollment_ ? ::SSL_get0_peer_certificate(session()) : nullptr;
  }
  void abandon() {
    if (done_ == nullptr) return;
    done_ = nullptr;
    close();
  }

 private:
  struct Side {
    explicit Side(asio::io_context& context) : descriptor(context) {}
    Descriptor descriptor;
    bool waits_to_read = false;
    bool waits_to_write = false;
    bool waits_for_hangup = false;
    bool wants_read = false;
    bool wants_write = false;
    bool is_at_end = false;  // Nothing more comes from there.
    bool is_shut = false;    // Nothing more goes there.
    std::string pending;     // On its way there.
  };

  SSL* session() { return session_.get(); }
  void go_on();
  void shake_hands();
  void finish_handshake();
  void carry();
  void carry_in();
  void carry_out();
  bool flush_in();
  bool flush_out();
  // What the session waits for; false: it is broken.
  bool note_wish(int result);
  void look_at_plain_end();
  void arm(Side& side);
  void await_hangup();
  void fail_handshake();
  void give_up(const std::string& cause);
  bool begin_enrollment();
  int inner_fd() { return inner_.descriptor.native_handle(); }

  Loop& loop_;
  std::shared_ptr<ssl_ctx_st> context_;
  std::unique_ptr<SSL, decltype(&::SSL_free)> session_;
  std::optional<ExpectedNode> expected_;  // Of a client.
  std::shared_ptr<const Tls> managed_;
  EnrollmentChain enrollment_;
  bool is_enrollment_ = false;
  Side outer_;
  Side inner_;
  UniqueFd given_;  // The end for the others, until the handshake is done.
  Done done_;       // Null: it was called.
  bool is_open_ = false;
  bool is_closed_ = false;
  bool has_heard_ = false;
  std::size_t carried_ = 0;  // In this turn.
  std::unique_ptr<Timer> linger_;
};

Result<void> TlsStream::open(UniqueFd connection, const TlsRole& role) {
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends) != 0)
    return fail_errno("socketpair", errno);
  UniqueFd ours(ends[0]);
  given_ = UniqueFd(ends[1]);
  BIO* bio = make_socket_bio(connection.get());
  ::SSL_set_bio(session(), bio, bio);
  ::SSL_set_read_ahead(session(), 1);  // Otherwise each record takes two reads.
  ErrorCondition error;
  outer_.descriptor.assign(connection.get(), error);
  if (error) return fail(ErrorCode::Io, "tls: " + error.message());
  connection.release();
  inner_.descriptor.assign(ours.get(), error);
  if (error) return fail(ErrorCode::Io, "tls: " + error.message());
  ours.release();
  if (role.is_server) {
    SSL_set_app_data(session(), const_cast<char*>(role.protocol));
    if (role.asks_for_certificate)
      ::SSL_set_verify(session(), ::SSL_get_verify_mode(session()) | SSL_VERIFY_PEER, nullptr);
    enrollment_ = role.enrollment;
    const auto on_hello = [](SSL*, void* self) {
      return static_cast<TlsStream*>(self)->begin_enrollment() ? 1 : 0;
    };
    if (enrollment_) ::SSL_set_cert_cb(session(), on_hello, this);
    ::SSL_set_accept_state(session());
    return {};
  }
  ::SSL_set_connect_state(session());
  expected_ = role.node;
  const std::string& name = role.node.host;
  std::array<unsigned char, sizeof(in6_addr)> ip{};
  const bool is_ip = ::inet_pton(AF_INET, name.c_str(), ip.data()) == 1 ||
                     ::inet_pton(AF_INET6, name.c_str(), ip.data()) == 1;
  if (name.empty())
    return fail(ErrorCode::InvalidArgument,
                "tls: no server name to verify the certificate against");
  if (!is_ip) ::SSL_set_tlsext_host_name(session(), name.c_str());
  return {};
}

// If the client asks to enroll, any certificate will do. It gets no session ticket, with which it
// could return as an ordinary client. False ends the handshake.
bool TlsStream::begin_enrollment() {
  const char* wanted = ::SSL_get_servername(session(), TLSEXT_NAMETYPE_host_name);
  const std::string_view name = wanted == nullptr ? "" : wanted;
  if (!name.ends_with(kEnrollmentDomain)) return true;
  is_enrollment_ = true;
  const auto chain = split_certificates(enrollment_(name.substr(0, name.find('.'))));
  if (chain.size() != 2 || ::SSL_version(session()) < TLS1_3_VERSION) return false;
  ::SSL_set_verify(session(), SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
                   [](int, X509_STORE_CTX*) { return 1; });
  return ::SSL_set_num_tickets(session(), 0) == 1 &&
         ::SSL_use_certificate(session(), pem::read_certificate(chain[0]).get()) == 1 &&
         SSL_clear_chain_certs(session()) == 1 &&
         SSL_add1_chain_cert(session(), pem::read_certificate(chain[1]).get()) == 1;
}

Result<void> TlsStream::identify(PeerIdentity* peer) {
  X509* certificate = ::SSL_get0_peer_certificate(session());
  if (is_enrollment_) {
    if (certificate == nullptr) return invalid("tls: the client sent no certificate");
    peer->enrolling = to_pem(certificate);
    return {};
  }
  if (certificate != nullptr && ::SSL_get_verify_result(session()) == X509_V_OK)
    peer->certificate = holder_of(certificate);
  peer->connection = weak_from_this();
  peer->socket_name = std::string(kSocketNamePrefix) + std::to_string(system_random().next()) +
                      "-" + std::to_string(system_random().next());
  // The leading zero byte makes the address abstract. Nothing can connect to it.
  sockaddr_un address{AF_UNIX, {}};
  const std::size_t length =
      peer->socket_name.copy(&address.sun_path[1], sizeof address.sun_path - 1);
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + length);
  if (::bind(inner_fd(), reinterpret_cast<const sockaddr*>(&address), size) != 0)
    return fail_errno("tls: bind", errno);
  return {};
}

void TlsStream::go_on() {
  if (is_closed_) return;
  outer_.wants_read = outer_.wants_write = inner_.wants_read = inner_.wants_write = false;
  carried_ = 0;
  if (is_open_) {
    carry();
  } else {
    shake_hands();
  }
  if (is_closed_) return;
  if (carried_ >= kTurnBytes) {
    asio::post(loop_.context(), [self = shared_from_this()] { self->go_on(); });
    return;
  }
  arm(outer_);
  arm(inner_);
  await_hangup();
}

void TlsStream::shake_hands() {
  ::ERR_clear_error();
  if (!has_heard_) {
    char byte = 0;
    const ssize_t size =
        ::recv(outer_.descriptor.native_handle(), &byte, 1, MSG_PEEK | MSG_DONTWAIT);
    has_heard_ = size > 0;
    const bool is_server = !expected_;
    if (is_server && begins_plain_text(byte)) {
      refuse_plain_http(outer_.descriptor.native_handle());
      return give_up("the client sent plain text, but this port requires TLS");
    }
    // Otherwise OpenSSL could read a first byte that arrives just now.
    outer_.wants_read = is_server && size < 0 && errno == EAGAIN;
    if (outer_.wants_read) return;
  }
  const int result = ::SSL_do_handshake(session());
  if (result == 1) {
    finish_handshake();
  } else if (!note_wish(result)) {
    fail_handshake();
  }
}

void TlsStream::finish_handshake() {
  if (expected_) {
    const auto checked = check_node(::SSL_get0_peer_certificate(session()), *expected_);
    if (!checked) return give_up(checked.error().message);
  }
  is_open_ = true;
  if (managed_ != nullptr && trusted_peer() != nullptr) {
    if (is_revoked(trusted_peer(), managed_->texts().revoked))
      return give_up("certificate rejected: it is revoked");
    std::erase_if(*managed_->connections(), [](const auto& other) { return other.expired(); });
    managed_->connections()->push_back(weak_from_this());
  }
  const Done done = std::exchange(done_, nullptr);
  UniqueFd given = std::move(given_);
  // The other side may go on as soon as it has its end.
  if (done != nullptr) done(std::move(given));
  if (!is_closed_) carry();
}

void TlsStream::fail_handshake() {
  std::string cause;
  const long verified = ::SSL_get_verify_result(session());
  const unsigned long code = ::ERR_peek_last_error();
  const char* reason = code == 0 ? nullptr : ::ERR_reason_error_string(code);
  if (verified != X509_V_OK) {
    cause = "certificate rejected: " +
            explain_verify_error(verified, ::SSL_get0_verified_chain(session()));
  } else if (reason != nullptr) {
    cause = reason;
    // The second alert is also sent for a certificate that is not yet valid.
    if (ERR_GET_REASON(code) == SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED ||
        ERR_GET_REASON(code) == SSL_R_SSLV3_ALERT_BAD_CERTIFICATE)
      cause += "; check this node's certificate, and the clock on both sides";
  } else if (has_heard_) {
    cause = "the connection was closed during the handshake";
  }
  give_up(cause);
}

void TlsStream::give_up(const std::string& cause) {
  ::ERR_clear_error();
  const Done done = std::exchange(done_, nullptr);
  close();
  if (done != nullptr) done(fail(ErrorCode::Unavailable, cause.empty() ? "" : "tls: " + cause));
}

bool TlsStream::note_wish(int result) {
  switch (::SSL_get_error(session(), result)) {
    case SSL_ERROR_WANT_READ: outer_.wants_read = true; return true;
    case SSL_ERROR_WANT_WRITE: outer_.wants_write = true; return true;
    default: return false;
  }
}

void TlsStream::carry() {
  carry_in();
  if (is_closed_) return;
  carry_out();
  if (is_closed_) return;
  look_at_plain_end();
  if (is_closed_) return;
  if (outer_.is_at_end && inner_.is_at_end && outer_.pending.empty() && inner_.pending.empty())
    close();
}

// From TLS to the plain side.
void TlsStream::carry_in() {
  std::array<char, kChunkBytes> chunk;
  // After a short read, the next one would most likely find nothing.
  bool was_short = false;
  while (flush_in() && !outer_.is_at_end && carried_ < kTurnBytes) {
    // A side that still waits to become readable will get its own turn.
    if ((was_short || outer_.waits_to_read) && ::SSL_has_pending(session()) == 0) {
      outer_.wants_read = true;
      break;
    }
    clear_tls_errors();
    const int got = ::SSL_read(session(), chunk.data(), static_cast<int>(chunk.size()));
    if (got > 0) {
      inner_.pending.assign(chunk.data(), static_cast<std::size_t>(got));
      carried_ += static_cast<std::size_t>(got);
      was_short = inner_.pending.size() < chunk.size();
      continue;
    }
    if (::SSL_get_error(session(), got) == SSL_ERROR_ZERO_RETURN) {
      outer_.is_at_end = true;
      continue;
    }
    if (!note_wish(got)) close();
    break;
  }
  if (is_closed_) return;
  if (outer_.is_at_end && inner_.pending.empty() && !inner_.is_shut) {
    inner_.is_shut = true;
    ::shutdown(inner_fd(), SHUT_WR);
  }
}

// False: the rest has to wait, or has nobody who takes it.
bool TlsStream::flush_in() {
  std::size_t sent = 0;
  std::string& pending = inner_.pending;
  while (sent < pending.size()) {
    const ssize_t size =
        ::send(inner_fd(), pending.data() + sent, pending.size() - sent, MSG_NOSIGNAL);
    if (size > 0) {
      sent += static_cast<std::size_t>(size);
    } else if (errno == EAGAIN) {
      inner_.wants_write = true;
      break;
    } else if (errno != EINTR) {
      sent = pending.size();  // The plain side is closed; what it sent may still leave.
      outer_.is_at_end = inner_.is_shut = true;
    }
  }
  pending.erase(0, sent);
  if (pending.empty()) std::string().swap(pending);
  return pending.empty();
}

// From the plain side to TLS.
void TlsStream::carry_out() {
  std::array<char, kChunkBytes> chunk;
  bool was_short = false;
  while (flush_out() && !inner_.is_at_end && carried_ < kTurnBytes && !inner_.waits_to_read) {
    if (was_short) {
      inner_.wants_read = true;
      break;
    }
    const ssize_t got = ::recv(inner_fd(), chunk.data(), chunk.size(), 0);
    if (got > 0) {
      outer_.pending.assign(chunk.data(), static_cast<std::size_t>(got));
      carried_ += static_cast<std::size_t>(got);
      was_short = outer_.pending.size() < chunk.size();
    } else if (got == 0 || (errno != EAGAIN && errno != EINTR)) {
      inner_.is_at_end = true;
    } else if (errno == EAGAIN) {
      inner_.wants_read = true;
      break;
    }
  }
  if (is_closed_) return;
  if (inner_.is_at_end && outer_.pending.empty() && !outer_.is_shut) {
    outer_.is_shut = true;
    ::ERR_clear_error();
    ::SSL_shutdown(session());
  }
}

bool TlsStream::flush_out() {
  std::string& pending = outer_.pending;
  std::size_t sent = 0;
  while (sent < pending.size()) {
    clear_tls_errors();
    const int size =
        ::SSL_write(session(), pending.data() + sent, static_cast<int>(pending.size() - sent));
    if (size > 0) {
      sent += static_cast<std::size_t>(size);
      continue;
    }
    if (!note_wish(size)) {
      close();
      return false;
    }
    break;
  }
  pending.erase(0, sent);
  if (pending.empty()) std::string().swap(pending);
  return pending.empty();
}

// A plain side that is closed, not only half, takes nothing any more.
void TlsStream::look_at_plain_end() {
  if (!inner_.is_at_end) return;
  pollfd entry{inner_fd(), 0, 0};
  if (::poll(&entry, 1, 0) != 1 || (entry.revents & (POLLHUP | POLLERR)) == 0) return;
  if (outer_.pending.empty()) {
    close();
    return;
  }
  if (linger_ != nullptr) return;
  linger_ = loop_.make_timer();
  linger_->start(kTlsLinger, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->close();
  });
}

void TlsStream::arm(Side& side) {
  if (side.wants_read && !side.waits_to_read) {
    side.waits_to_read = true;
    side.descriptor.async_wait(Descriptor::wait_read,
                               [self = shared_from_this(), &side](const ErrorCondition& error) {
                                 side.waits_to_read = false;
                                 if (!error) self->go_on();
                               });
  }
  if (side.wants_write && !side.waits_to_write) {
    side.waits_to_write = true;
    side.descriptor.async_wait(Descriptor::wait_write,
                               [self = shared_from_this(), &side](const ErrorCondition& error) {
                                 side.waits_to_write = false;
                                 if (!error) self->go_on();
                               });
  }
}

// Behind a half close from the plain side its full close makes nothing readable.
void TlsStream::await_hangup() {
  if (!inner_.is_at_end || inner_.waits_for_hangup) return;
  inner_.waits_for_hangup = true;
  inner_.descriptor.async_wait(Descriptor::wait_error,
                               [self = shared_from_this()](const ErrorCondition& error) {
                                 if (!error) self->go_on();
                               });
}

void TlsStream::close() {
  if (is_closed_) return;
  is_closed_ = true;
  linger_ = nullptr;
  ErrorCondition ignored;
  outer_.descriptor.close(ignored);
  inner_.descriptor.close(ignored);
  given_.reset();
}

class Handshake final : public TlsHandshake {
 public:
  explicit Handshake(const std::shared_ptr<TlsStream>& stream) : stream_(stream) {}
  ~Handshake() override {
    if (const auto stream = stream_.lock()) stream->abandon();
  }
  Result<void> identify(PeerIdentity* peer) const override {
    return stream_.lock()->identify(peer);
  }

 private:
  std::weak_ptr<TlsStream> stream_;  // What it waits for keeps it alive, and what waits for it.
};

}  // namespace

BIO* make_socket_bio(int fd) {
  static BIO_METHOD* const kMethod = [] {
    BIO_METHOD* method = ::BIO_meth_new(::BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "dkron");
    ::BIO_meth_set_read(method, &read_socket);
    ::BIO_meth_set_write(method, &write_socket);
    ::BIO_meth_set_ctrl(method, &control_socket);
    return method;
  }();
  BIO* bio = ::BIO_new(kMethod);
  ::BIO_set_data(bio, reinterpret_cast<void*>(static_cast<std::intptr_t>(fd)));
  ::BIO_set_init(bio, 1);
  return bio;
}

void close_untrusted_connections(const Tls& tls, const std::string& retired,
                                 const std::string& known) {
  std::vector<pem::CertificatePtr> authorities;
  for (const std::string& one : split_certificates(retired))
    authorities.push_back(pem::read_certificate(one));
  const std::string revoked = tls.texts().revoked;
  for (const std::weak_ptr<void>& connection : *tls.connections()) {
    const auto stream = std::static_pointer_cast<TlsStream>(connection.lock());
    X509* peer = stream == nullptr ? nullptr : stream->trusted_peer();
    if (peer == nullptr) continue;
    const auto has_issued = [peer](const pem::CertificatePtr& authority) {
      return ::X509_check_issued(authority.get(), peer) == X509_V_OK;
    };
    const bool is_outdated =
        std::ranges::any_of(authorities, has_issued) &&
        known.find(inspect_certificate(peer).key_fingerprint) == std::string::npos;
    if (is_revoked(peer, revoked) || is_outdated) stream->close();
  }
}

std::unique_ptr<TlsHandshake> start_tls(Loop& loop, const Tls& tls, UniqueFd connection,
                                        TlsRole role, std::function<void(Result<UniqueFd>)> done) {
  auto stream = std::make_shared<TlsStream>(
      loop, role.is_server ? tls.server_context() : tls.client_context());
  if (auto opened = stream->open(std::move(connection), role); !opened) {
    asio::post(loop.context(),
               [done = std::move(done), error = opened.error()] { done(fail(error)); });
    return std::make_unique<Handshake>(stream);
  }
  if (tls.connections() != nullptr) stream->check_revocations(tls.shared_from_this());
  stream->start(std::move(done));
  return std::make_unique<Handshake>(stream);
}

}  // namespace dkron::net
