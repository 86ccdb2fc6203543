#include "coordination/rpc/client/connection_failure.h"

#include <algorithm>
#include <initializer_list>
#include <string_view>

#include "lib/net/tls/certificate_check.h"

namespace dkron::rpc {
namespace {

// In TLS 1.3, a client whose certificate is rejected sees only that the connection closes.
std::string explain_closed_connection(const Client::Options::Tls& tls) {
  const std::string closed = "the node closed the connection";
  if (tls.trusted.empty()) return closed + "; it may require TLS";
  if (tls.certificate.empty()) return closed + "; it may require a client certificate";
  if (const auto own = net::verify_chain(tls.certificate, tls.trusted); !own)
    return closed + ", and the caller's own certificate is invalid: " + own.error().message;
  return closed +
         "; it may have revoked the caller's certificate, trust another CA, or have a wrong clock";
}

}  // namespace

std::string explain_connection_failure(const std::string& message,
                                       const Client::Options::Tls& tls) {
  const auto mentions = [&message](std::initializer_list<std::string_view> signs) {
    return std::ranges::any_of(signs,
                               [&](std::string_view sign) { return message.contains(sign); });
  };
  if (const auto start = message.find("certificate rejected: "); start != std::string::npos)
    return message.substr(start);
  if (message == "Deadline Exceeded")
    return "no response in time: the RPC port is blocked, or the node is stalled";
  if (mentions({"Connection refused"}))
    return "connection refused: nothing listens on the RPC port, or it is blocked";
  if (mentions({"handshake failed", "Handshake read failed"}))
    return "the TLS handshake failed; the node may not use TLS";
  if (mentions({"Socket closed", "reset by peer", "Broken pipe", "Unwrap failed", "Stream removed",
                "Secure read failed", "Endpoint read failed"}))
    return explain_closed_connection(tls);
  return message;
}

}  // namespace dkron::rpc
