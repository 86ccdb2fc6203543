// The apply rules of the node registry and of join tokens.
#pragma once

#include <cstdint>

#include "core/state/command_table.h"
#include "core/state/nodes/registry.h"
#include "core/state/txn.h"

namespace dkron::state {

Result<void> prepare_create_join_token(const PrepareContext& context, store::JoinToken* token);
Result<Outcome> apply_create_join_token(Txn& txn, const store::JoinToken& token);
Result<Outcome> apply_delete_join_token(Txn& txn, const store::DeleteJoinTokenCommand& command);

Result<void> prepare_register_node(const PrepareContext& context,
                                   store::RegisterNodeCommand* command);
Result<Outcome> apply_register_node(Txn& txn, const store::RegisterNodeCommand& command);
Result<Outcome> apply_remove_node(Txn& txn, const store::RemoveNodeCommand& command);

// See Subject::merge.
Result<void> carry_over_registry(Txn& txn, std::uint32_t generation);

}  // namespace dkron::state
