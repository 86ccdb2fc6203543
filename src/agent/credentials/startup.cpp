#include "agent/credentials/startup.h"

#include <poll.h>

#include "coordination/trust/enroll_client.h"
#include "coordination/trust/setup.h"
#include "coordination/trust/syncer.h"
#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/base/text/go_text.h"
#include "lib/base/try.h"
#include "lib/net/log_limit.h"
#include "lib/net/tls/certificate_issuer.h"

namespace dkron::agent {
namespace {

constexpr int kJoinRetryMs = 1'000;

Result<void> check_has_source(const config::Config& config) {
  const config::ManagedCredentials& settings = config.credentials;
  if (!settings.join_token.empty() || !settings.join_token_file.empty()) return {};
  return invalid("config: " + settings.directory.string() +
                 " has no credentials. Run `dkron init` or `dkron join`, or set a join token");
}

// `dkron init` and `dkron join` write the managed files into the TLS settings.
bool has_manual_credentials(const config::Config& config) {
  return trust::can_adopt(config) &&
         config.credentials.manual.certificate != config.tls.certificate;
}

Result<void> check_usable(const config::Config& config, const trust::Credentials& credentials) {
  if (credentials.is_removed())
    return invalid(
        "this node was removed from the cluster. To add it again, run `dkron join` with a new "
        "token");
  const Path& file = config.credentials.preshared_tokens_file;
  if (file.empty()) return {};
  const auto read =
      read_file(file, trust::kCredentialFileLimitBytes).and_then([](std::string text) {
        return trust::find_preshared(std::move(text), "");
      });
  if (!read)
    return invalid("config: cannot use preshared-join-tokens-file: " + read.error().message);
  return {};
}

// Servers that missed a recovery and a rotation need the new keys to learn of that recovery, and
// must do so before they elect a leader among themselves.
Result<trust::Credentials> sync_at_startup(const trust::CredentialStore& store,
                                           const trust::Credentials& own) {
  std::vector<std::string> addresses;
  for (const store::ServerAddress& server : own.state.servers()) addresses.push_back(server.rpc());
  const Duration deadline = system_clock().steady() + seconds(2);
  const auto responses =
      trust::call_servers(addresses, own, trust::make_sync_request(own),
                          [deadline] { return system_clock().steady() >= deadline; });
  return store.update([&responses](trust::Credentials* credentials) {
    for (const auto& response : responses) {
      if (response && response->refusal() != store::EnrollResponse::REFUSED)
        trust::take_response(*response, credentials);
    }
    return Result<void>();
  });
}

Result<trust::Credentials> join_at_startup(const config::Config& config,
                                           const OnWaiting& on_waiting) {
  DK_TRY(check_has_source(config));
  for (net::LogLimit log_limit;; ::poll(nullptr, 0, kJoinRetryMs)) {
    auto joined = trust::read_configured_token(config).and_then(
        [&config](const trust::JoinToken& token) -> Result<trust::Credentials> {
          if (config.server && !token.is_server)
            return invalid(
                "the join token is for an agent, but this node is configured as a server");
          return trust::join(credential_store_of(config), token, config.node_name);
        });
    if (joined || (joined.error().code != ErrorCode::Unavailable &&
                   joined.error().code != ErrorCode::NotFound))
      return joined;
    on_waiting(joined.error());
    if (log_limit.admits(joined.error().message))
      log::warning("credentials: Waiting to join", {{"error", joined.error()}});
  }
}

}  // namespace

trust::CredentialStore credential_store_of(const config::Config& config) {
  return trust::CredentialStore(config.credentials.directory, config.secrets_key_file);
}

Result<void> obtain_credentials(const config::Config& config, const OnWaiting& on_waiting) {
  const trust::CredentialStore store = credential_store_of(config);
  DK_ASSIGN(const auto credentials,
            has_manual_credentials(config) || store.has_joined()
                ? store.update(std::bind_front(trust::adopt, std::cref(config)))
                : join_at_startup(config, on_waiting));
  DK_ASSIGN(const auto synced, sync_at_startup(store, credentials));
  return check_usable(config, synced);
}

Result<config::Loaded> load_with_credentials(const config::Sources& sources,
                                             const LoadSettings& load) {
  DK_ASSIGN(config::Loaded loaded, load(sources));
  config::Config& config = loaded.config;
  if (!config.credentials.is_on() || !credential_store_of(config).has_joined()) return loaded;
  DK_ASSIGN(const auto state, credential_store_of(config).read_state());
  const store::NodeIdentity& identity = state.identity();
  if ((loaded.has_explicit_name && config.node_name != identity.name()) ||
      (config.server && !identity.is_server()) || (config.is_witness && !identity.is_witness())) {
    return invalid("config: the credentials in " + config.credentials.directory.string() +
                   " are for the " + state::role_of(identity) + " " + go::quote(identity.name()) +
                   ". " + trust::kNewIdentityAdvice);
  }
  config::Sources pinned = sources;
  pinned.flags.given["node-name"] = {identity.name()};
  if (identity.is_server()) pinned.flags.given["server"] = {"true"};
  if (identity.is_witness()) pinned.flags.given["witness"] = {"true"};
  DK_ASSIGN(loaded, load(pinned));
  config.retry_join.insert(config.retry_join.end(), config.join.begin(), config.join.end());
  for (const store::ServerAddress& server : state.servers()) {
    if (!std::ranges::contains(config.retry_join, server.gossip()))
      config.retry_join.push_back(server.gossip());
  }
  return loaded;
}

Result<void> check_credentials(const config::Config& config) {
  const trust::CredentialStore store = credential_store_of(config);
  trust::Credentials credentials;
  if (store.has_joined()) {
    DK_ASSIGN(credentials, store.load());
  } else if (!has_manual_credentials(config)) {
    const auto token = trust::read_configured_token(config);
    if (!token && token.error().code != ErrorCode::NotFound) return fail(token.error());
    return check_has_source(config);
  }
  DK_TRY(trust::adopt(config, &credentials));
  return check_usable(config, credentials);
}

}  // namespace dkron::agent
