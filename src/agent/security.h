// Security: what a node needs to check its callers and to record what they do.
//
// It is built from the settings, and then given the tokens and policies of a store. A server
// without Raft, such as a fenced one, has only that; a running server also follows its replica.
// Main loop's thread.
#pragma once

#include <string>
#include <vector>

#include "agent/addresses.h"
#include "agent/secret_store.h"
#include "coordination/cluster/peer_table.h"
#include "core/state/control.h"
#include "extensions/oidc/service.h"
#include "roles/api/guard.h"
#include "roles/server/replica.h"

namespace dkron::api {
class StatusBackend;
}

namespace dkron::agent {

// What is insecure about a node with these settings.
std::vector<std::string> security_warnings(const config::Config& config,
                                           const Addresses& addresses);
// Which protections are on, so that a misspelled setting stands out.
std::string describe_security(const config::Config& config);

class Security {
 public:
  Security(TaskLoop& loop, const config::Config& config, const Addresses& addresses);

  // Once the data directory is locked. Logs the warnings.
  Result<void> open();
  Result<void> load(const store::Reader& reader);
  // Keeps the tokens up to date, and replicates the audit records through `control`.
  Result<void> follow(server::Replica& replica, state::Control& control,
                      api::StatusBackend& status);

  auth::Authenticator& authenticator() { return authenticator_; }
  auth::AuditLog& audit() { return audit_; }
  SecretStore& secrets() { return secrets_; }
  api::Access api_access() { return {authenticator_, audit_, browsers_, login_}; }
  // What is insecure about this node. A server adds what is insecure about the cluster.
  std::vector<std::string> warnings(const cluster::PeerTable& peers) const;

 private:
  void require_stored_tokens();

  const bool is_server_;
  const bool must_not_serve_tokens_;
  const api::BrowserPolicy browsers_;
  const std::vector<std::string> setting_warnings_;
  auth::Authenticator authenticator_;
  oidc::Service oidc_;
  const api::LoginOptions login_;
  auth::AuditLog audit_;
  SecretStore secrets_;
};

}  // namespace dkron::agent
