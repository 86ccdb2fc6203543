// The key set: a cluster's CAs, gossip keys, secrets keys and revocations, and how two copies merge
// (docs/internals/credentials.md). Functions without state; thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/error.h"
#include "lib/base/time.h"
#include "trust.pb.h"

namespace dkron::trust {

using Key = store::ClusterKey;
using store::KeySet;

inline constexpr std::array kKeyKinds{Key::CA, Key::GOSSIP, Key::SECRETS};
inline constexpr std::array<const char*, 3> kKindNames{"ca", "gossip-key", "secrets-key"};
inline constexpr std::array<const char*, 4> kStageNames{"prepared", "installed", "active",
                                                        "complete"};
// Retired CAs and secrets keys beyond this many keys of a kind are forgotten.
inline constexpr int kKeptKeys = 8;
inline constexpr int kRevocationsLimit = 10'000;
// Of an adopted key that is in use. One that is only accepted has 0.
inline constexpr std::int64_t kAdoptedSerial = 1;

// `secret` is a CA's private key as PEM, or else Base64. The result is active.
Result<Key> describe_key(Key::Kind kind, std::string secret, std::string certificate = {});
Result<KeySet> create_key_set(Instant now);

// Commutative, associative and idempotent. A later lineage replaces an earlier one.
void merge(const KeySet& from, KeySet* into);
void add_key(const Key& key, KeySet* set);
void revoke(const std::string& node_key, KeySet* set);
bool is_revoked(const KeySet& set, const std::string& node_key);

// Both return an empty key if there is none. The primary one signs or encrypts.
const Key& newest_key(const KeySet& set, Key::Kind kind);
const Key& primary_key(const KeySet& set, Key::Kind kind);
bool is_newer(const Key& key, const Key& other);
bool is_retired(const KeySet& set, const Key& key);
// The primary one first. It includes retired ones.
std::vector<const Key*> keys_of(const KeySet& set, Key::Kind kind);

bool is_rotating(const KeySet& set, Key::Kind kind);
// Adds a key, unless a rotation is unfinished. `stage` is PREPARED or INSTALLED.
Result<void> start_rotation(Key::Kind kind, Key::Stage stage, Instant now, KeySet* set);
// The keys at their next stage, for when every node has this set.
KeySet next_stages(const KeySet& set, bool are_secrets_reencrypted);

// Whether a node may have the CAs' keys and the secrets keys.
inline bool holds_keys(const store::NodeIdentity& node) {
  return node.is_server() && !node.is_witness();
}
KeySet without_server_secrets(KeySet set);
// The same for a server's copy and an agent's.
std::string digest_of(const KeySet& set);

std::string kit_id(const KeySet& set);
// Grows with every rotation, so a kit with a lower one than its cluster is outdated.
std::uint64_t key_generation(const KeySet& set);
bool is_kit_confirmed(const KeySet& set);
bool trusts_adopted_authority(const KeySet& set);

// The contents of the files in a credentials directory.
std::string trusted_text(const KeySet& set);
std::string revoked_text(const KeySet& set);
std::string secrets_keys_text(const KeySet& set);

}  // namespace dkron::trust
