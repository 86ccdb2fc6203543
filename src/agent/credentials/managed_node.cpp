#include "agent/credentials/managed_node.h"

#include "agent/core.h"
#include "agent/credentials/startup.h"
#include "agent/metrics/node_gauges.h"
#include "coordination/cluster/health/checks.h"
#include "coordination/trust/setup.h"
#include "lib/base/log.h"
#include "lib/base/text/base64.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "lib/net/tls/tls_stream.h"

namespace dkron::agent {
namespace {

std::vector<std::string> certificate_hosts(const Core& core) {
  std::vector<std::string> hosts = core.config().security.allowed_hosts;
  hosts.insert(hosts.end(), {core.addresses().gossip.host, core.addresses().http.host});
  std::erase_if(hosts, [](const std::string& host) { return host == "0.0.0.0" || host == "::"; });
  return hosts;
}

void join_gossip_at(Core& core, const std::string& address) {
  const auto split = config::split_host_port(address, 0);
  const auto ip = split ? gossip::Ip::parse(split->host) : std::nullopt;
  if (ip && core.is_member())
    core.membership().serf().join({{*ip, split->port}}, true, [](const Result<std::size_t>&) {});
}

}  // namespace

ManagedNode::ManagedNode(Core& core)
    : core_(core),
      keeper_(core.loop(), {credential_store_of(core.config()), certificate_hosts(core),
                            core.config().credentials.lifetime}),
      syncer_({core.loop(), keeper_, core.peers(), core.config(), [this] { return address(); },
               std::bind_front(join_gossip_at, std::ref(core))}),
      timer_(core.loop().make_timer()) {}

Result<void> ManagedNode::open() {
  DK_TRY(keeper_.open());
  keeper_.subscribe([this](const trust::View& before) { on_change(before); });
  const trust::View& view = *keeper_.view();
  applied_digest_ = view.digest;
  check();
  if (!view.holds_keys()) return {};
  return core_.security().secrets().set_managed_keys(trust::secrets_keys_text(view.keys()));
}

void ManagedNode::reload(const config::Config& config) {
  if (const auto tags = trust::unbound_tags(config, keeper_.view()->state.identity());
      !tags.empty()) {
    log::warning(
        "config: Ignoring tags that differ from the join token's; run `dkron join` with a token "
        "that has them",
        {{"tags", joined(tags)}});
  }
  keeper_.update(std::bind_front(trust::adopt, config));
}

store::ServerAddress ManagedNode::address() const {
  const Addresses& addresses = core_.addresses();
  store::ServerAddress address;
  address.set_key(keeper_.view()->fingerprint);
  address.set_rpc(addresses.rpc());
  address.set_gossip(core_.is_member()
                         ? core_.membership().serf().local().endpoint.to_string()
                         : config::join_host_port(addresses.gossip.host, addresses.gossip.port));
  return address;
}

std::vector<std::string> ManagedNode::gossip_keys() const {
  std::vector<std::string> keys;
  for (const trust::Key* key : trust::keys_of(keeper_.view()->keys(), trust::Key::GOSSIP))
    keys.push_back(decode_base64(key->secret()).value_or(""));
  return keys;
}

void ManagedNode::bind_tags(gossip::Tags* tags) const {
  const store::NodeIdentity& identity = keeper_.view()->state.identity();
  for (const std::string& name : trust::unbound_tags(core_.config(), identity)) tags->erase(name);
  tags->insert(identity.tags().begin(), identity.tags().end());
  (*tags)[std::string(cluster::kKeysTag)] = applied_digest_;
  // The leader cannot reach this node, so it should prefer others.
  if (keeper_.view()->certificate.expires_at <= system_clock().wall())
    (*tags)[std::string(cluster::kStalledTag)] = "true";
}

Result<void> ManagedNode::apply() {
  const trust::View& view = *keeper_.view();
  const net::TlsTexts used = core_.tls()->texts();
  const bool has_same_trust = used.trusted == trust::trusted_text(view.keys()) &&
                              used.revoked == trust::revoked_text(view.keys());
  if (!has_same_trust || used.certificate != view.state.certificate()) DK_TRY(core_.reload_tls());
  std::string retired;
  for (const trust::Key* authority : trust::keys_of(view.keys(), trust::Key::CA)) {
    if (trust::is_retired(view.keys(), *authority)) retired += authority->certificate();
  }
  // Closing the connections between servers would cause an election.
  const std::string servers = joined(view.state.servers(), " ", &store::ServerAddress::key);
  if (!has_same_trust) net::close_untrusted_connections(*core_.tls(), retired, servers);
  if (view.holds_keys())
    DK_TRY(core_.security().secrets().set_managed_keys(trust::secrets_keys_text(view.keys())));
  if (core_.is_member())
    DK_TRY(core_.membership().gossip_service().set_managed_keys(gossip_keys()));
  applied_digest_ = view.digest;
  advertise();
  return {};
}

void ManagedNode::on_change(const trust::View& before) {
  const trust::View& view = *keeper_.view();
  if (view.is_removed() && !before.is_removed()) {
    log::error("credentials: This node was removed from the cluster; shutting down");
    return core_.loop().post(core_.options().on_removed);
  }
  if (view.state.certificate() != before.state.certificate())
    log::info("credentials: Renewed the certificate",
              {{"expires_at", format_rfc3339(view.certificate.expires_at)}});
  const auto applied = apply();
  error_ = applied ? "" : applied.error().message;
}

void ManagedNode::check() {
  timer_->start(seconds(1), [this] { check(); });
  if (!error_.empty() && apply()) error_.clear();
  certificate_lifetime_gauge(core_.metrics()).set(to_seconds(keeper_.view()->lifetime()));
  advertise();
}

void ManagedNode::advertise() {
  gossip::Tags tags;
  bind_tags(&tags);
  if (std::exchange(advertised_, tags) != tags && !keeper_.view()->is_removed())
    core_.refresh_tags();
}

cluster::Findings ManagedNode::findings() const {
  const trust::View& view = *keeper_.view();
  const std::string& name = core_.config().node_name;
  const Instant now = system_clock().wall();
  cluster::Findings found = cluster::check_node({name, view.authority_expiry}, now);
  for (cluster::Finding& finding : found) finding.next_step = "Run `dkron rotate ca`";
  const std::string& local_error = error_.empty() ? keeper_.error() : error_;
  const bool is_overdue = view.certificate.expires_at - now < view.lifetime() / 4;
  if (is_overdue || !local_error.empty()) {
    const std::string& cause = local_error.empty() ? syncer_.error() : local_error;
    found.push_back(cluster::make_finding(
        "renewal_failing", name,
        name + " cannot renew its certificate, which is valid until " +
            format_rfc3339(view.certificate.expires_at) + (cause.empty() ? "" : ": " + cause)));
  }
  if (const auto tags = trust::unbound_tags(core_.config(), view.state.identity()); !tags.empty()) {
    found.push_back(cluster::make_finding(
        "tags_ignored", name,
        "these tags of " + name + " differ from its join token, and are ignored: " + joined(tags)));
  }
  return found;
}

}  // namespace dkron::agent
