#include "coordination/trust/setup.h"

#include <algorithm>

#include "coordination/gossip/wire/keyring.h"
#include "coordination/trust/issuing.h"
#include "domain/secrets/keyring.h"
#include "lib/base/clock.h"
#include "lib/base/text/base64.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/saved_text.h"
#include "lib/base/try.h"
#include "lib/net/tls/certificate_issuer.h"
#include "lib/net/tls/tls.h"

namespace dkron::trust {
namespace {

constexpr std::string_view kKitBegin = "-----BEGIN DKRON RECOVERY KIT 1-----";
constexpr std::string_view kKitEnd = "-----END DKRON RECOVERY KIT 1-----";
constexpr std::size_t kKitChecksumBytes = 64;
constexpr std::size_t kKitLineBytes = 64;

Result<std::string> read_setting_file(const std::string& setting, const Path& file) {
  if (file.empty()) return invalid("adopting this node's credentials requires " + setting);
  auto text = read_file(file, kCredentialFileLimitBytes).and_then(decode_saved_text);
  if (!text) return invalid("cannot read " + setting + ": " + text.error().message);
  return text;
}

// The first one is in use.
Result<void> adopt_keys(Key::Kind kind, const std::vector<std::string>& secrets, KeySet* set) {
  for (const std::string& secret : secrets) {
    DK_ASSIGN(Key key, describe_key(kind, secret));
    if (secret == secrets.front()) key.set_serial(kAdoptedSerial);
    add_key(key, set);
  }
  return {};
}

Result<void> adopt_gossip_keys(const config::Config& config, KeySet* set) {
  if (config.encrypt.empty()) return invalid("adopting this node's credentials requires encrypt");
  std::vector<std::string> keys;
  if (const auto text = read_file(config.data_dir / "keyring.json", gossip::kMaxKeyringFileBytes)) {
    DK_ASSIGN(const auto rotated, gossip::parse_keyring(*text));
    keys = rotated.keys();
  } else {
    DK_ASSIGN(keys.emplace_back(), decode_base64(config.encrypt));
  }
  for (std::string& key : keys) key = encode_base64(key);
  return adopt_keys(Key::GOSSIP, keys, set);
}

Result<void> adopt_certificate(const config::Config& config, Credentials* credentials) {
  const config::Tls& files = config.credentials.manual;
  DK_ASSIGN(const auto tls, net::Tls::open({files.certificate, files.key, files.trusted, {}}));
  const net::TlsTexts texts = tls->texts();
  DK_ASSIGN(const auto info, net::inspect_certificate(texts.certificate));
  store::NodeCredentials& state = credentials->state;
  if (to_string(info.holder.role) != (config.server ? "server" : "agent") ||
      info.holder.name != config.node_name ||
      find_issuer(state.keys(), texts.certificate) == nullptr) {
    return invalid(
        "cannot adopt cert-file: it must have this node's name and role, and come directly from a "
        "CA in trusted-ca-file. Create one with `dkron tls cert create`");
  }
  credentials->private_key = texts.key;
  credentials->fingerprint = info.key_fingerprint;
  state.set_certificate(texts.certificate);
  state.mutable_adopted_hosts()->Assign(info.hosts.begin(), info.hosts.end());
  return {};
}

Result<void> adopt_node(const config::Config& config, Credentials* credentials) {
  store::NodeIdentity& identity = *credentials->state.mutable_identity();
  KeySet* set = credentials->state.mutable_keys();
  identity.set_name(config.node_name);
  identity.set_is_server(config.server);
  identity.set_is_witness(config.is_witness);
  DK_ASSIGN(const auto trusted,
            read_setting_file("trusted-ca-file", config.credentials.manual.trusted));
  for (std::string& certificate : net::split_certificates(trusted)) {
    DK_ASSIGN(const Key key, describe_key(Key::CA, "", std::move(certificate)));
    add_key(key, set);
  }
  DK_TRY(adopt_gossip_keys(config, set));
  if (holds_keys(identity)) {
    DK_ASSIGN(const auto text, read_setting_file("secrets-key-file", config.secrets_key_file));
    DK_TRY(secrets::Keyring::parse(text));
    auto lines = split_trimmed(text, '\n');
    std::erase_if(lines, [](const std::string& line) { return line.starts_with('#'); });
    DK_TRY(adopt_keys(Key::SECRETS, lines, set));
  } else if (!config.server) {
    identity.mutable_tags()->insert(config.tags.begin(), config.tags.end());
  }
  return config.credentials.manual.is_on() ? adopt_certificate(config, credentials)
                                           : Result<void>();
}

Result<void> adopt_authority_key(const Path& file, KeySet* set) {
  DK_ASSIGN(const auto secret, read_setting_file("ca-key-file", file));
  const auto own = net::self_sign(secret).and_then(
      [](const std::string& pem) { return net::inspect_certificate(pem); });
  if (!own) return invalid("ca-key-file is not an unencrypted PEM private key");
  for (const Key* authority : keys_of(*set, Key::CA)) {
    DK_ASSIGN(const auto info, net::inspect_certificate(authority->certificate()));
    if (info.key_fingerprint != own->key_fingerprint) continue;
    if (!net::is_signed_by(authority->certificate(), authority->certificate()))
      return invalid("ca-key-file belongs to an intermediate CA; only a root CA can be adopted");
    Key key = *authority;
    key.set_secret(secret);
    key.set_serial(kAdoptedSerial);
    add_key(key, set);
    return {};
  }
  return invalid("ca-key-file does not match any CA that this node trusts");
}

}  // namespace

Result<Credentials> create_first_server(const CredentialStore& store, const FirstServer& server) {
  return store.update([&server](Credentials* credentials) -> Result<void> {
    if (credentials->has_joined())
      return fail(ErrorCode::Conflict, "this node already has the credentials of a cluster");
    store::NodeCredentials& state = credentials->state;
    const Instant now = system_clock().wall();
    state.mutable_identity()->set_name(server.name);
    state.mutable_identity()->set_is_server(true);
    state.set_lifetime_s(server.lifetime / seconds(1));
    if (server.kit == nullptr) {
      DK_ASSIGN(*state.mutable_keys(), create_key_set(now));
      return renew_server({}, now, &state);
    }
    KeySet& keys = *state.mutable_keys() = server.kit->keys();
    keys.set_lineage(std::max(keys.lineage() + 1, now.unix_nanos()));
    for (Key& key : *keys.mutable_keys()) {
      key.set_is_in_kit(true);
      // The lost cluster may have continued a prepared rotation.
      key.set_stage(std::max(key.stage(), Key::INSTALLED));
    }
    if (state.lifetime_s() == 0) state.set_lifetime_s(server.kit->lifetime_s());
    state.set_forgives_since(server.snapshot_time.unix_seconds());
    // The operator needs time to give the agents an address, however short the lifetime is.
    state.set_forgives_until(now.unix_seconds() +
                             std::max<std::int64_t>(state.lifetime_s(), 86'400));
    return renew_server({}, now, &state);
  });
}

bool can_adopt(const config::Config& config) {
  return config.credentials.manual.is_on() || !config.credentials.ca_key_file.empty();
}

Result<void> adopt(const config::Config& config, Credentials* credentials) {
  const config::ManagedCredentials& settings = config.credentials;
  if (!config.server && !settings.ca_key_file.empty())
    return invalid("ca-key-file must be on servers only");
  if (!credentials->has_joined()) DK_TRY(adopt_node(config, credentials));
  KeySet* set = credentials->state.mutable_keys();
  if (!trusts_adopted_authority(*set)) return {};
  if (!settings.ca_key_file.empty()) DK_TRY(adopt_authority_key(settings.ca_key_file, set));
  if (settings.manual.revoked.empty()) return {};
  KeySet lists;
  lists.set_lineage(set->lineage());
  DK_ASSIGN(*lists.mutable_revocation_lists(),
            read_setting_file("client-crl-file", settings.manual.revoked));
  if (!lists.revocation_lists().contains("X509 CRL-----") || lists.ByteSizeLong() > 200'000)
    return invalid("client-crl-file must be a PEM revocation list of at most 200 KB");
  merge(lists, set);
  return {};
}

Result<std::string> format_kit(const Credentials& server) {
  if (primary_key(server.state.keys(), Key::CA).secret().empty())
    return invalid("this node does not have the cluster's keys; run the command on a server");
  store::RecoveryKit kit;
  *kit.mutable_keys() = server.state.keys();
  kit.set_lifetime_s(server.state.lifetime_s());
  const std::string bytes = kit.SerializeAsString();
  const std::string encoded = encode_base64(net::sha256_hex(bytes) + bytes);
  std::string text = "# Recovery kit " + kit_id(kit.keys()) +
                     ". It gives full control of a dkron cluster.\n"
                     "# Keep it off the cluster, and apart from the snapshots. To use it:\n"
                     "#   dkron init --restore SNAPSHOT --recovery-kit FILE\n";
  text.append(kKitBegin) += '\n';
  for (std::size_t at = 0; at < encoded.size(); at += kKitLineBytes)
    text.append(encoded, at, kKitLineBytes) += '\n';
  return text.append(kKitEnd) + '\n';
}

Result<store::RecoveryKit> parse_kit(std::string saved) {
  DK_ASSIGN(std::string text, decode_saved_text(std::move(saved)));
  const std::size_t begin = text.find(kKitBegin);
  if (begin == std::string::npos)
    return invalid("it is not a recovery kit that this release can read");
  text.erase(0, begin + kKitBegin.size());
  if (text.contains(kKitBegin)) return invalid("it holds more than one recovery kit");
  text = text.substr(0, text.find(kKitEnd));
  std::erase_if(text, [](char c) { return c == ' ' || c == '\t'; });
  const std::string decoded = decode_base64(text).value_or("");
  const std::string bytes = decoded.substr(std::min(decoded.size(), kKitChecksumBytes));
  store::RecoveryKit kit;
  if (!decoded.starts_with(net::sha256_hex(bytes)) || !kit.ParseFromString(bytes))
    return invalid("the recovery kit is damaged or incomplete");
  return kit;
}

}  // namespace dkron::trust
