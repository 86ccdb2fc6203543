#include "agent/addresses.h"

#include <algorithm>
#include <limits>

#include "agent/daemon.h"
#include "coordination/cluster/server_tags.h"
#include "domain/config/interfaces.h"
#include "lib/base/text/base64.h"

namespace dkron::agent {
namespace {

constexpr std::uint16_t kDefaultHttpPort = 8080;
constexpr std::uint16_t kDefaultGossipPort = 8946;
constexpr std::string_view kLoopback = "127.0.0.1";

std::unexpected<Error> no_serf(const std::string& reason) {
  return fail(ErrorCode::InvalidArgument, "agent: Can not setup serf, " + reason);
}

// A template that finds no address must not stand for all of this machine's.
Result<std::string> render(const std::string& setting) {
  auto text = config::render_address(setting);
  const bool has_host = !text || !(text->empty() || text->starts_with(':'));
  if (has_host || setting.find("{{") == setting.npos) return text;
  return fail(ErrorCode::InvalidArgument, setting + " matches no address on this machine");
}

Result<std::string> render_bind_address(const std::string& setting) {
  auto text = render(setting);
  const auto& options = config::agent_options();
  const auto option = std::ranges::find(options, "bind-addr", &config::Option::name);
  // Nobody has asked for an address then, and one node alone can do without.
  if (!text && setting == option->standard) return std::string(kLoopback);
  return text;
}

// The original's settings for production ask for a public address, which machines of clouds do not
// see: as there, the address of bind-addr is told then.
Result<std::string> render_advertised(const std::string& setting,
                                      std::vector<std::string>* warnings) {
  auto text = render(setting);
  if (text || !config::render_address(setting)) return text;
  warnings->push_back("advertise-addr: " + text.error().message +
                      "; advertising bind-addr instead");
  return "";
}

}  // namespace

bool is_loopback_host(const std::string& host) {
  if (host == "localhost" || host == "::1") return true;
  return host.starts_with("127.") && config::IpAddress::parse(host);
}

Result<Addresses> resolve_addresses(const config::Config& config) {
  Addresses addresses;
  auto bind_text = render_bind_address(config.bind_addr);
  if (!bind_text)
    return fail(bind_text.error().code,
                "bind address resolution failed: " + bind_text.error().message);
  auto bind = config::split_host_port(*bind_text, kDefaultGossipPort);
  if (bind && !bind->host.empty()) {
    auto ip = config::resolve_host(bind->host);
    if (ip) bind->host = *ip;
    if (!ip) bind = fail(ip.error());
  }
  if (!bind) {
    return fail(ErrorCode::InvalidArgument,
                "agent: Can not setup serf, invalid bind address: " + bind.error().message);
  }
  auto http_text = render(config.http_addr);
  auto http = http_text ? config::split_host_port(*http_text, kDefaultHttpPort)
                        : Result<config::HostPort>(fail(http_text.error()));
  if (!http) {
    return fail(ErrorCode::InvalidArgument,
                "HTTP address resolution failed: " + http.error().message);
  }
  auto advertise_text = render_advertised(config.advertise_addr, &addresses.warnings);
  if (!advertise_text) {
    return fail(advertise_text.error().code,
                "advertise address resolution failed: " + advertise_text.error().message);
  }
  const bool is_cut_off = config::private_ip().empty();
  auto advertised =
      config::advertised_address(*advertise_text, *bind, config.devmode || is_cut_off);
  if (!advertised) return fail(advertised.error());
  if (is_cut_off && advertise_text->empty() && advertised->host == kLoopback) {
    addresses.warnings.push_back(
        "this machine has no private address, so the node advertises 127.0.0.1 and other machines "
        "cannot reach it. Set bind-addr or advertise-addr");
  }
  addresses.http = *http;
  addresses.bind = *bind;
  addresses.gossip = *advertised;
  addresses.rpc_host = advertised->host;
  addresses.rpc_port = config.advertise_rpc_port;
  return addresses;
}

std::string Addresses::rpc() const {
  return config::join_host_port(rpc_host, static_cast<std::uint16_t>(rpc_port));
}

// Spec cli 7.
std::map<std::string, std::string> member_tags(const config::Config& config,
                                               const Addresses& addresses) {
  auto tags = config.tags;
  tags["role"] = "dkron";
  tags["dc"] = config.datacenter;
  tags["region"] = config.region;
  tags["version"] = version();
  if (config.server) tags["server"] = "true";
  // A Dkron 4 leader does not make a server with this tag a voter if it knows another one.
  if (config.server) tags["bootstrap"] = "1";
  if (config.server && config.bootstrap_expect != 0)
    tags["expect"] = std::to_string(config.bootstrap_expect);
  if (config.server && config.is_passive) tags[std::string(cluster::kPassiveTag)] = "1";
  if (config.is_witness) tags[std::string(cluster::kWitnessTag)] = "1";
  if (config.leader_priority != 0)
    tags[std::string(cluster::kPriorityTag)] = std::to_string(config.leader_priority);
  if (const auto& allowed = config.allowed_executors) {
    std::string& list = tags[std::string(cluster::kExecutorsTag)] = allowed->empty() ? "none" : "";
    for (const std::string& name : *allowed) list.append(list.empty() ? "" : ",").append(name);
  }
  if (config.max_running_jobs != 0)
    tags[std::string(cluster::kMaxJobsTag)] = std::to_string(config.max_running_jobs);
  if (config.security.requires_authentication())
    tags[std::string(cluster::kAuthenticationTag)] = "1";
  tags["rpc_addr"] = addresses.rpc();
  tags["port"] = std::to_string(addresses.rpc_port);
  return tags;
}

// Each tag that comes later, or may become longer, counts at its longest. A node is never
// tagged both draining and stalled, which leaves space for cluster::kMaxVersionTag without lowering
// the limit of earlier releases. The prefixed form is used without a cluster ID, so it is smaller.
Result<> check_tags_fit(const config::Config& config, const Addresses& addresses) {
  const std::string number = std::to_string(std::numeric_limits<std::uint64_t>::max());
  Addresses longest = addresses;
  if (longest.rpc_port == 0) longest.rpc_port = std::numeric_limits<std::uint16_t>::max();
  auto tags = member_tags(config, longest);
  tags.erase("bootstrap");  // It uses the space of cluster::kLeavingTag; see Core::tags().
  for (const std::string_view key : {cluster::kClusterIdTag, cluster::kLedgerTag})
    tags[std::string(key)] = number;
  for (const std::string_view key : {cluster::kDrainingTag, cluster::kStalledTag})
    tags[std::string(key)] = "true";
  if (config.credentials.is_on()) tags[std::string(cluster::kKeysTag)] = "123456789012";
  if (config.server) {
    tags[std::string(cluster::kRecoveryEpochTag)] = number;
    tags[std::string(cluster::kLeavingTag)] = "true";
  }
  const std::size_t size = gossip::encode_tags(cluster::to_compatible_form(tags)).size();
  if (size <= gossip::kMaxMetaBytes) return {};
  return fail(ErrorCode::InvalidArgument,
              "config: the tags are too large: they take " + std::to_string(size) +
                  " bytes including dkron's own, and the limit is " +
                  std::to_string(gossip::kMaxMetaBytes) + ". Remove or shorten some tags" +
                  (config.max_running_jobs == 0 ? "" : "; max-running-jobs also takes one"));
}

Result<cluster::Membership::Options> membership_options(const config::Config& config,
                                                        const Addresses& addresses,
                                                        std::map<std::string, std::string> tags) {
  cluster::Membership::Options options;
  const auto bind = gossip::Ip::parse(addresses.bind.host);
  const auto advertised = gossip::Ip::parse(addresses.gossip.host);
  if (!advertised) return no_serf("invalid advertise address: " + addresses.gossip.host);
  options.gossip.bind = {bind.value_or(gossip::Ip()), addresses.bind.port};
  options.gossip.keyring_file = config.data_dir / "keyring.json";
  options.memory_file = config.data_dir / "members.snapshot";
  if (!config.encrypt.empty()) {
    auto key = decode_base64(config.encrypt);
    if (!key) return no_serf("invalid encryption key: " + key.error().message);
    options.gossip.keys = {std::move(*key)};
  }
  auto profile = gossip::find_profile(config.profile);
  if (!profile) return no_serf("unknown profile: " + config.profile);
  gossip::Serf::Options& serf = options.gossip.serf;
  serf.name = config.node_name;
  serf.advertise = {*advertised, addresses.gossip.port};
  serf.tags = std::move(tags);
  serf.profile = *profile;
  serf.reconnect_timeout = config.serf_reconnect_timeout;
  // Dkron differs: news of members counts at once, where the original gathers it for a second.
  serf.coalesce_period = Duration(0);
  options.join = {config.join,
                  config.retry_join,
                  config.retry_max,
                  config.retry_interval,
                  addresses.bind.port != 0 ? addresses.bind.port : kDefaultGossipPort,
                  {},
                  config.discovery_timeout};
  return options;
}

}  // namespace dkron::agent
