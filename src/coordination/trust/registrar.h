// Registrar: a server's side of the enrollment protocol (docs/internals/credentials.md). Main
// loop's thread.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "coordination/trust/authority.h"
#include "domain/auth/audit_log.h"
#include "domain/auth/rate_limit.h"
#include "lib/net/tls/enrollment.h"

namespace dkron::trust {

class Registrar {
 public:
  static constexpr int kWitnessHostsLimit = 100;
  static constexpr std::size_t kNodesLimit = 100'000;

  struct Services {
    net::Loop& loop;
    Workers& workers;
    const Authority& authority;
    auth::AuditLog& audit;
    std::function<store::ServerAddress()> own_address;
    Path preshared_tokens_file;
  };
  explicit Registrar(Services services);

  // See net::EnrollmentChain.
  std::string chain_for(std::string_view authority) const;
  void accept(UniqueFd socket, net::PeerIdentity peer) {
    listener_.accept(std::move(socket), std::move(peer));
  }

 private:
  struct Call;
  using CallPtr = std::shared_ptr<Call>;
  void serve(const CallPtr& call);
  void sync(const CallPtr& call);
  void join(const CallPtr& call, const std::optional<store::NodeIdentity>& preshared);
  Result<void> check_join(const Call& call) const;
  void grant(const Call& call, const store::NodeIdentity& identity);
  void refuse(const Call& call, const Error& why);
  void audit(const Call& call, auth::AuditOutcome outcome, std::string detail) const;

  const Services services_;
  const Authority& authority_;
  const state::Registry& registry_;
  auth::LoginLimits failures_;
  net::EnrollmentListener listener_;
};

}  // namespace dkron::trust
