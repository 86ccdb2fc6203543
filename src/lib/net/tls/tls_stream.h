// A TLS connection whose plain side is one end of a socket pair.
//
// Bytes are carried both ways without a thread: a side is not read while what it sent last still
// waits for the other (at most kChunkBytes each way), so a slow reader slows its sender. A half
// close on one side is passed on to the other; an end without TLS's close is a broken connection.
// Lives on the loop from then on, until both sides are closed.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "lib/base/file.h"
#include "lib/net/loop.h"
#include "lib/net/tls/certificate_pem.h"
#include "lib/net/tls/tls.h"

namespace dkron::net {

inline constexpr std::size_t kChunkBytes = std::size_t{16} * 1024;  // A TLS record.
// How long a closed plain side's last bytes may take to leave.
inline constexpr Duration kTlsLinger = seconds(10);

// The body of the response, with status 400, to an HTTP request that arrives without TLS.
inline constexpr const char* kTlsRequiredText =
    "this port requires TLS, but the request was plain text: start the address with https://";

struct TlsRole {
  bool is_server = true;
  // Server: what is served ("h2", "http/1.1"), for clients that ask; a literal.
  const char* protocol = nullptr;
  ExpectedNode node{};                // Client: whom it wants to reach.
  bool asks_for_certificate = false;  // Server: verifies one, if the client has one.
  EnrollmentChain enrollment{};       // Server; null: it accepts no enrollments.
};

class TlsHandshake {
 public:
  virtual ~TlsHandshake() = default;  // Before the answer: closes the connection.
  // From within a successful answer: fills in everything but the address.
  virtual Result<void> identify(PeerIdentity* peer) const = 0;
};
// `connection` is non-blocking and connected. Answers once, not from inside of the call, with the
// plain side (non-blocking, close-on-exec) or with Unavailable and the reason, empty when the other
// side closed before its first byte.
std::unique_ptr<TlsHandshake> start_tls(Loop& loop, const Tls& tls, UniqueFd connection,
                                        TlsRole role, std::function<void(Result<UniqueFd>)> done);

// With managed credentials, closes the connections of peers whose certificates are revoked, or come
// from one of the `retired` CAs (PEM) and have none of the `known` key fingerprints.
void close_untrusted_connections(const Tls& tls, const std::string& retired,
                                 const std::string& known);

// The socket as OpenSSL sees it. Unlike OpenSSL's own, it raises no SIGPIPE.
bio_st* make_socket_bio(int fd);

}  // namespace dkron::net
