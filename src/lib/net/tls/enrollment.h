// The transport of the enrollment protocol (docs/internals/credentials.md): one request and one
// response over TLS, each after its length in four bytes, with the most significant first.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "lib/base/error.h"
#include "lib/base/file.h"
#include "lib/net/loop.h"
#include "lib/net/tls/certificate_issuer.h"

namespace dkron::net {

inline constexpr std::string_view kEnrollmentDomain = ".enroll.dkron";
inline constexpr std::size_t kEnrollmentLimitBytes = std::size_t{1024} * 1024;
inline constexpr Duration kEnrollmentTimeout = seconds(15);

struct EnrollmentCall {
  std::string host{};  // An IP address.
  std::uint16_t port = 0;
  KeyPair own{};
  // Fingerprints of the CAs that may have issued the server's certificate. It is asked for the
  // first.
  std::vector<std::string> authorities{};
  std::string revoked{};
  const std::atomic<bool>* is_canceled = nullptr;
  // A further check of the server's certificate (PEM), once it is verified.
  std::function<Result<void>(const std::string&)> check_server{};
};

// Sends nothing unless the server is verified. Unauthenticated if it is not. Blocks; thread-safe.
Result<std::string> call_enrollment(const EnrollmentCall& call, const std::string& request);

// Serves the connections that the Port hands over. Main loop's thread.
class EnrollmentListener {
 public:
  static constexpr std::size_t kConnectionsLimit = 256;  // Beyond it, the oldest is closed.

  using Respond = std::function<void(const std::string& response)>;
  using Handler = std::function<void(const PeerIdentity&, const std::string& request, Respond)>;
  EnrollmentListener(Loop& loop, Handler handler) : loop_(loop), handler_(std::move(handler)) {}

  void accept(UniqueFd socket, PeerIdentity peer);

 private:
  struct Connection {
    UniqueFd socket;
    PeerIdentity peer;
    std::string bytes;
    std::unique_ptr<Loop::Watch> watch;
    std::unique_ptr<Timer> deadline;
    std::unique_ptr<Timer> retry;
  };
  void read(std::uint64_t id);
  void write(std::uint64_t id);

  Loop& loop_;
  const Handler handler_;
  std::uint64_t last_id_ = 0;
  std::map<std::uint64_t, Connection> connections_;
};

}  // namespace dkron::net
