#include "coordination/trust/key_set.h"

#include <fmt/format.h>

#include <algorithm>

#include "domain/secrets/keyring.h"
#include "lib/base/random.h"
#include "lib/base/text/base64.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "lib/net/tls/certificate_issuer.h"

namespace dkron::trust {
namespace {

constexpr std::int64_t kAuthorityDays = 3'650;
constexpr std::size_t kKeyIdDigits = 12;

Result<Key> create_key(Key::Kind kind) {
  if (kind != Key::CA) return describe_key(kind, encode_base64(random_bytes(32)));
  DK_ASSIGN(auto authority, net::create_authority(kAuthorityDays));
  return describe_key(kind, std::move(authority.key), std::move(authority.certificate));
}

void normalize(KeySet* set) {
  auto& keys = *set->mutable_keys();
  std::sort(keys.begin(), keys.end(), is_newer);
  KeySet kept;
  for (const Key& key : keys) {
    const bool has_room = key.kind() != Key::GOSSIP &&
                          std::ranges::count(kept.keys(), key.kind(), &Key::kind) < kKeptKeys;
    if (has_room || !is_retired(*set, key)) *kept.add_keys() = key;
  }
  keys = kept.keys();
  auto& revoked = *set->mutable_revoked();
  std::sort(revoked.begin(), revoked.end());
  revoked.erase(std::unique(revoked.begin(), revoked.end()), revoked.end());
}

void combine_key(const Key& key, KeySet* set) {
  for (Key& own : *set->mutable_keys()) {
    if (own.kind() != key.kind() || own.id() != key.id()) continue;
    own.set_serial(std::max(own.serial(), key.serial()));
    own.set_stage(std::max(own.stage(), key.stage()));
    own.set_is_in_kit(own.is_in_kit() || key.is_in_kit());
    if (own.secret().empty()) own.set_secret(key.secret());
    return;
  }
  *set->add_keys() = key;
}

const Key& find_key(const KeySet& set, Key::Kind kind, Key::Stage least) {
  for (const Key& key : set.keys()) {
    if (key.kind() == kind && key.stage() >= least) return key;
  }
  return Key::default_instance();
}

}  // namespace

Result<Key> describe_key(Key::Kind kind, std::string secret, std::string certificate) {
  Key key;
  if (kind == Key::CA) {
    DK_ASSIGN(const auto info, net::inspect_certificate(certificate));
    key.set_id(info.fingerprint);
  } else if (kind == Key::SECRETS) {
    DK_ASSIGN(const auto keyring, secrets::Keyring::parse(secret));
    key.set_id(keyring.first_id());
  } else {
    key.set_id(net::sha256_hex(secret).substr(0, kKeyIdDigits));
  }
  key.set_kind(kind);
  key.set_stage(Key::ACTIVE);
  key.set_secret(std::move(secret));
  key.set_certificate(std::move(certificate));
  return key;
}

Result<KeySet> create_key_set(Instant now) {
  KeySet set;
  for (const Key::Kind kind : kKeyKinds) DK_TRY(start_rotation(kind, Key::SOLE, now, &set));
  return set;
}

void merge(const KeySet& from, KeySet* into) {
  if (from.lineage() < into->lineage()) return;
  if (from.lineage() > into->lineage()) into->Clear();
  into->set_lineage(from.lineage());
  for (const Key& key : from.keys()) combine_key(key, into);
  into->mutable_revoked()->MergeFrom(from.revoked());
  // A revocation list only grows, so the longer one is the later one.
  const std::string& lists = from.revocation_lists();
  const std::string& own = into->revocation_lists();
  if (lists.size() == own.size() ? lists > own : lists.size() > own.size())
    into->set_revocation_lists(lists);
  normalize(into);
}

void add_key(const Key& key, KeySet* set) {
  combine_key(key, set);
  normalize(set);
}

void revoke(const std::string& node_key, KeySet* set) {
  set->add_revoked(node_key);
  normalize(set);
}

bool is_revoked(const KeySet& set, const std::string& node_key) {
  return std::binary_search(set.revoked().begin(), set.revoked().end(), node_key);
}

const Key& newest_key(const KeySet& set, Key::Kind kind) {
  return find_key(set, kind, Key::PREPARED);
}

const Key& primary_key(const KeySet& set, Key::Kind kind) {
  return find_key(set, kind, Key::ACTIVE);
}

bool is_newer(const Key& key, const Key& other) {
  return key.serial() == other.serial() ? key.id() > other.id() : key.serial() > other.serial();
}

bool is_retired(const KeySet& set, const Key& key) {
  return is_newer(find_key(set, key.kind(), Key::SOLE), key);
}

std::vector<const Key*> keys_of(const KeySet& set, Key::Kind kind) {
  std::vector<const Key*> keys;
  for (const Key& key : set.keys()) {
    if (key.kind() == kind)
      keys.insert(&key == &primary_key(set, kind) ? keys.begin() : keys.end(), &key);
  }
  return keys;
}

bool is_rotating(const KeySet& set, Key::Kind kind) {
  const Key& key = newest_key(set, kind);
  return key.serial() > kAdoptedSerial && key.stage() != Key::SOLE;
}

Result<void> start_rotation(Key::Kind kind, Key::Stage stage, Instant now, KeySet* set) {
  Key key = newest_key(*set, kind);
  if (!is_rotating(*set, kind)) {
    const std::int64_t serial = std::max({key.serial(), kAdoptedSerial, now.unix_seconds()}) + 1;
    DK_ASSIGN(key, create_key(kind));
    key.set_serial(serial);
  }
  key.set_stage(stage);
  add_key(key, set);
  return {};
}

KeySet next_stages(const KeySet& set, bool are_secrets_reencrypted) {
  KeySet next;
  next.set_lineage(set.lineage());
  for (const Key::Kind kind : kKeyKinds) {
    Key key = newest_key(set, kind);
    if (!is_rotating(set, kind) || key.stage() == Key::PREPARED) continue;
    if (kind == Key::SECRETS && key.stage() == Key::ACTIVE && !are_secrets_reencrypted) continue;
    key.set_stage(key.stage() == Key::INSTALLED ? Key::ACTIVE : Key::SOLE);
    *next.add_keys() = std::move(key);
  }
  return next;
}

KeySet without_server_secrets(KeySet set) {
  for (Key& key : *set.mutable_keys()) {
    if (key.kind() != Key::GOSSIP) key.clear_secret();
  }
  return set;
}

// It leaves out the keys that an adopted node merely accepts, because nodes can differ in those.
std::string digest_of(const KeySet& set) {
  std::string text = std::to_string(set.lineage()) + revoked_text(set);
  for (const Key& key : set.keys()) {
    if (key.serial() > 0)
      text += fmt::format("{} {} {}\n", key.id(), static_cast<int>(key.stage()), key.is_in_kit());
  }
  return net::sha256_hex(text).substr(0, kKeyIdDigits);
}

std::string kit_id(const KeySet& set) {
  const auto id_of = [&set](Key::Kind kind) { return newest_key(set, kind).id(); };
  return net::sha256_hex(joined(kKeyKinds, " ", id_of)).substr(0, kKeyIdDigits);
}

std::uint64_t key_generation(const KeySet& set) {
  std::uint64_t sum = 0;
  for (const Key::Kind kind : kKeyKinds)
    sum += static_cast<std::uint64_t>(newest_key(set, kind).serial());
  return sum;
}

bool is_kit_confirmed(const KeySet& set) {
  return std::ranges::all_of(kKeyKinds,
                             [&set](Key::Kind kind) { return newest_key(set, kind).is_in_kit(); });
}

bool trusts_adopted_authority(const KeySet& set) {
  return find_key(set, Key::CA, Key::SOLE).id().empty();
}

std::string trusted_text(const KeySet& set) {
  std::string text;
  for (const Key* key : keys_of(set, Key::CA)) {
    if (!is_retired(set, *key)) text += key->certificate();
  }
  return text;
}

std::string revoked_text(const KeySet& set) {
  return joined(set.revoked(), "\n") + "\n" + set.revocation_lists();
}

std::string secrets_keys_text(const KeySet& set) {
  return joined(keys_of(set, Key::SECRETS), "\n", &Key::secret) + "\n";
}

}  // namespace dkron::trust
