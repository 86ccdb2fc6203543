// Revocations: the token secrets that were revoked most recently.
//
// A recovery from a lagging server revives the tokens that were revoked in the meantime. A token
// that a fenced server lacks may just be newer than its data, so only these rows prove a
// revocation. They exist from cluster version 9.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/txn.h"
#include "security.pb.h"

namespace dkron::state {

inline constexpr std::string_view kRevocationStateKey = "m/revoked";
inline constexpr std::string_view kRevocationRows = "m/revoked/";
inline constexpr std::string_view kRevocationOrderRows = "m/revoked-at/";
// Beyond it, the oldest are forgotten.
inline constexpr std::uint32_t kRevocationsLimit = 10'000;

Result<std::optional<store::Revocation>> find_revocation(const store::Reader& reader,
                                                         const std::string& secret_hash);
// For a token that has the revoked secret: false if it was deliberately created again.
bool applies_to(const store::Revocation& revocation, const store::AclToken& token);

// Records that the current entry revokes the token's secret.
Result<void> record_revocation(Txn& txn, const store::AclToken& token);
// Returns false if it is already known.
Result<bool> put_revocation(Txn& txn, const store::Revocation& revocation);

// See Subject::revocations.
Result<std::vector<Write>> make_revocation_writes(const store::Reader& fenced);

}  // namespace dkron::state
