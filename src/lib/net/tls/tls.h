// Tls: certificates of this node and whom it trusts, for both sides of a connection.
//
// Reads PEM files; reload() reads them anew and keeps the old ones when the new ones are not valid.
// Connections under way keep theirs. TLS 1.2 at least. Thread-safe.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "lib/base/error.h"
#include "lib/base/file.h"
#include "lib/net/tls/certificate_role.h"

struct ssl_ctx_st;

namespace dkron::net {

class Tls;
using TlsPtr = std::shared_ptr<Tls>;

struct TlsFiles {
  Path certificate;
  Path key;
  Path trusted;                 // CA certificates; needed to verify anybody.
  Path revoked;                 // CRLs; empty: none. All of `trusted` need one then.
  bool verify_clients = false;  // Mutual: clients without a trusted certificate are refused.
  // With managed credentials, `revoked` is a text for is_revoked(), and no CA needs a list.
  bool is_managed = false;
};

struct TlsTexts {  // PEM
  std::string certificate;
  std::string key;
  std::string trusted;
  std::string revoked{};
};

// For a client that enrolls, the server's certificate and then its CA's, as PEM. The client names
// the CA by the start of its fingerprint. Empty: the client is refused.
using EnrollmentChain = std::function<std::string(std::string_view authority)>;

class Tls : public std::enable_shared_from_this<Tls> {
 public:
  static Result<TlsPtr> open(TlsFiles files);  // InvalidArgument: names the file and what is wrong.
  virtual ~Tls() = default;
  virtual Result<void> reload() = 0;
  virtual TlsTexts texts() const = 0;
  virtual bool has_role() const = 0;  // This node's own certificate.

  // For net/ only.
  virtual std::shared_ptr<ssl_ctx_st> server_context() const = 0;
  virtual std::shared_ptr<ssl_ctx_st> client_context() const = 0;
  // The open connections; null without managed credentials. Main loop's thread.
  virtual std::vector<std::weak_ptr<void>>* connections() const = 0;
};

}  // namespace dkron::net
