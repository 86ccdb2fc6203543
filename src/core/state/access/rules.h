// The apply rules of tokens, policies and the audit log.
#pragma once

#include <cstdint>

#include "core/state/txn.h"
#include "security.pb.h"

namespace dkron::state {

// apply_access.cpp
// The same policy as a cluster stores it from kSafeDefaultsVersion on. It keeps its meaning.
store::AclPolicy with_safe_defaults(store::AclPolicy policy);
// Does that to all stored policies.
Result<void> upgrade_policies(Txn& txn);
Result<void> prepare_set_policy(const PrepareContext& context, store::SetPolicyCommand* command);
Result<Outcome> apply_set_policy(Txn& txn, const store::SetPolicyCommand& command);
Result<Outcome> apply_delete_policy(Txn& txn, const store::DeletePolicyCommand& command);
Result<void> prepare_set_token(const PrepareContext& context, store::SetTokenCommand* command);
Result<Outcome> apply_set_token(Txn& txn, const store::SetTokenCommand& command);
Result<Outcome> apply_delete_token(Txn& txn, const store::DeleteTokenCommand& command);
Result<Outcome> apply_adopt_revocations(Txn& txn, const store::AdoptRevocationsCommand& command);
// Before `generation` becomes the state.
Result<void> carry_over_access(Txn& txn, std::uint32_t generation);

// apply_audit.cpp
Result<void> prepare_append_audit(const PrepareContext& context, store::AuditBatch* batch);
Result<Outcome> apply_append_audit(Txn& txn, const store::AuditBatch& command);

}  // namespace dkron::state
