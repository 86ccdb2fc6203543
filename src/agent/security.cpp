#include "agent/security.h"

#include "agent/node_security.h"
#include "core/state/access/access_rows.h"
#include "lib/base/log.h"
#include "roles/api/backend.h"

namespace dkron::agent {
namespace {

constexpr std::string_view kAuditSpoolFile = "audit.pending";

auth::AuditLog::Options audit_options(const config::Config& config) {
  if (!config.server) return {.is_enabled = false};
  return {config.security.audit_enabled, config.node_name, config.data_dir / kAuditSpoolFile,
          config.security.audit_file};
}

std::vector<std::string> api_warnings(const config::Config& config, const Addresses& addresses) {
  if (!config.server || is_loopback_host(addresses.http.host) ||
      !config.security.requires_authentication() || config.has_https())
    return {};
  return {"the API of " + config.node_name +
          " does not use TLS, so tokens and passwords cross the network unencrypted"};
}

void warn_of_open_nodes(const cluster::PeerTable& peers, std::vector<std::string>* warnings) {
  constexpr std::size_t kNamesLimit = 10;
  std::size_t count = 0;
  std::string names;
  for (const auto& [name, peer] : peers.all()) {
    if (!peer.is_alive() || !cluster::tag_of(peer.tags, cluster::kAuthenticationTag).empty())
      continue;
    if (++count <= kNamesLimit) names.append(names.empty() ? "" : ", ").append(name);
  }
  if (count > kNamesLimit) names += " and " + std::to_string(count - kNamesLimit) + " more";
  if (count > 0)
    warnings->push_back("authentication is off on " + names + ". Turn it on for every node");
}

}  // namespace

std::string describe_security(const config::Config& config) {
  const auto state = [](bool is_on) { return std::string(is_on ? "on" : "off"); };
  return "authentication " + state(config.security.requires_authentication()) + ", TLS " +
         state(config.tls.is_on()) + ", gossip encryption " + state(config.encrypts_gossip()) +
         ", executors-allow " + state(config.allowed_executors.has_value());
}

std::vector<std::string> security_warnings(const config::Config& config,
                                           const Addresses& addresses) {
  std::vector<std::string> all = api_warnings(config, addresses);
  for (std::string& warning : node_security_warnings(config, addresses))
    all.push_back(std::move(warning));
  return all;
}

Security::Security(TaskLoop& loop, const config::Config& config, const Addresses& addresses)
    : is_server_(config.server),
      must_not_serve_tokens_(config::must_not_serve_tokens(config)),
      browsers_{config.security.allowed_origins, config::accepted_hosts(config)},
      setting_warnings_(security_warnings(config, addresses)),
      authenticator_(system_clock(), {config.security.username, config.security.password,
                                      config.security.acl_enabled}),
      oidc_(loop, config.login, authenticator_),
      login_{oidc_.code_flow(), config.login.redirect_url, config.login.session_ttl,
             config.has_https()},
      audit_(loop, system_clock(), audit_options(config)),
      secrets_(config.node_name) {}

Result<void> Security::open() {
  for (const std::string& warning : setting_warnings_) log::warning("security: " + warning);
  return audit_.is_enabled() ? audit_.open() : Result<void>();
}

Result<void> Security::load(const store::Reader& reader) {
  return state::load_access_table(reader).transform([this](auth::AccessTable table) {
    authenticator_.table() = std::move(table);
    require_stored_tokens();
  });
}

// A start is refused in this case, but tokens can also arrive from a restore or another server.
void Security::require_stored_tokens() {
  if (!must_not_serve_tokens_ || authenticator_.is_required() ||
      authenticator_.table().tokens().empty())
    return;
  authenticator_.enable_acl();
  log::error(
      "acl: The cluster has access tokens, so this server now requires them. Before its next "
      "start, set acl-enabled, or set it to false to serve the data to everyone");
}

// Changes that were applied before the table was loaded are still in the loop's queue. They arrive
// in order, so the table ends in the same state.
Result<void> Security::follow(server::Replica& replica, state::Control& control,
                              api::StatusBackend& status) {
  replica.subscribe(server::Replica::Stage::BeforeIndex, [this, &replica](const auto& change) {
    if (!std::holds_alternative<state::StateReplaced>(change)) {
      state::update_access_table(change, &authenticator_.table());
      if (std::holds_alternative<state::TokenChanged>(change)) require_stored_tokens();
      return;
    }
    if (const auto loaded = load(replica.store().reader()); !loaded)
      log::error("acl: Could not load the tokens and policies", {{"error", loaded.error()}});
  });
  authenticator_.set_catch_up([&control, &status](const auto& done) {
    if (control.is_leader() || control.leader_name().empty()) return done({});
    status.catch_up(done);
  });
  audit_.replicate_with([&control](std::string payload, const auto& done) {
    if (control.leader_name().empty()) return done(false);
    control.submit({state::Kind::AppendAudit, std::move(payload)},
                   [done](const Result<std::string>& written) { done(written.has_value()); });
  });
  if (auto followed = secrets_.follow(replica); !followed) return followed;
  return load(replica.store().reader());
}

std::vector<std::string> Security::warnings(const cluster::PeerTable& peers) const {
  std::vector<std::string> all = setting_warnings_;
  if (!is_server_) return all;
  if (authenticator_.is_required()) warn_of_open_nodes(peers, &all);
  if (authenticator_.is_acl_enabled() && !authenticator_.has_password() &&
      authenticator_.table().bootstraps() == 0) {
    all.emplace_back(
        "the ACL system has not been bootstrapped, so anyone can create the first management "
        "token. Run `dkron acl bootstrap`");
  }
  return all;
}

}  // namespace dkron::agent
