#include "coordination/rpc/client/channel_credentials.h"

#include <grpcpp/grpcpp.h>
#include <grpcpp/security/tls_credentials_options.h>

#include <utility>
#include <vector>

#include "lib/net/tls/certificate_role.h"

namespace dkron::rpc {
namespace {

namespace grpc_tls = grpc::experimental;

class NodeVerifier final : public grpc_tls::ExternalCertificateVerifier {
 public:
  explicit NodeVerifier(net::ExpectedNode expected) : expected_(std::move(expected)) {}

  bool Verify(grpc_tls::TlsCustomVerificationCheckRequest* request,
              std::function<void(grpc::Status)> /*later*/, grpc::Status* status) override {
    const grpc::string_ref pem = request->peer_cert();
    const auto checked = net::check_node(std::string(pem.begin(), pem.end()), expected_);
    *status = checked ? grpc::Status::OK
                      : grpc::Status(grpc::StatusCode::UNAUTHENTICATED, checked.error().message);
    return true;  // The status is final.
  }
  void Cancel(grpc_tls::TlsCustomVerificationCheckRequest* /*request*/) override {}

 private:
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
  options.set_verify_server_certs(true);
  options.set_check_call_host(false);
  options.set_certificate_verifier(grpc_tls::ExternalCertificateVerifier::Create<NodeVerifier>(
      net::ExpectedNode{tls.server_name.empty() ? host_in(address) : tls.server_name, needs_server,
                        tls.needs_role, node_name, tls.revoked}));
  return grpc_tls::TlsCredentials(options);
}

}  // namespace dkron::rpc
