#include "coordination/rpc/client/channel_credentials.h"

#include <grpcpp/grpcpp.h>
#include <grpcpp/security/tls_credentials_options.h>

#include <utility>
#include <vector>

#include "lib/net/tls/certificate_check.h"
#include "lib/net/tls/certificate_role.h"

namespace dkron::rpc {
namespace {

namespace grpc_tls = grpc::experimental;

class NodeVerifier final : public grpc_tls::ExternalCertificateVerifier {
 public:
  NodeVerifier(std::string trusted, net::ExpectedNode expected)
      : trusted_(std::move(trusted)), expected_(std::move(expected)) {}

  bool Verify(grpc_tls::TlsCustomVerificationCheckRequest* request,
              std::function<void(grpc::Status)> /*later*/, grpc::Status* status) override {
    const grpc::string_ref pem = request->peer_cert_full_chain();
    const auto checked = check(std::string(pem.begin(), pem.end()));
    *status = checked ? grpc::Status::OK
                      : grpc::Status(grpc::StatusCode::UNAUTHENTICATED, checked.error().message);
    return true;  // The status is final.
  }
  void Cancel(grpc_tls::TlsCustomVerificationCheckRequest* /*request*/) override {}

 private:
  // The peer's own certificate comes first in the chain.
  Result<void> check(const std::string& chain) const {
    if (const auto valid = net::verify_chain(chain, trusted_); !valid)
      return invalid("TLS handshake: certificate rejected: " + valid.error().message);
    return net::check_node(chain, expected_);
  }

  const std::string trusted_;
  const net::ExpectedNode expected_;
};

std::string host_in(const std::string& address) {
  const std::string host = address.substr(0, address.rfind(':'));
  return host.starts_with('[') && host.ends_with(']') ? host.substr(1, host.size() - 2) : host;
}

}  // namespace

std::shared_ptr<grpc::ChannelCredentials> make_channel_credentials(const Client::Options::Tls& tls,
                                                                   const std::string& address,
                                                                   bool needs_server,
                                                                   const std::string& node_name) {
  if (tls.trusted.empty()) return grpc::InsecureChannelCredentials();
  std::vector<grpc_tls::IdentityKeyCertPair> own;
  if (!tls.certificate.empty()) own.push_back({tls.key, tls.certificate});
  grpc_tls::TlsChannelCredentialsOptions options;
  options.set_certificate_provider(
      std::make_shared<grpc_tls::StaticDataCertificateProvider>(tls.trusted, own));
  options.watch_root_certs();
  if (!own.empty()) options.watch_identity_key_cert_pairs();
  // NodeVerifier verifies the chain instead, because gRPC does not say why one is invalid.
  options.set_verify_server_certs(false);
  options.set_check_call_host(false);
  options.set_certificate_verifier(grpc_tls::ExternalCertificateVerifier::Create<NodeVerifier>(
      tls.trusted, net::ExpectedNode{tls.server_name.empty() ? host_in(address) : tls.server_name,
                                     needs_server, tls.needs_role, node_name, tls.revoked}));
  return grpc_tls::TlsCredentials(options);
}

}  // namespace dkron::rpc
