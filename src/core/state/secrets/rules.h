// The apply rules of secrets.
#pragma once

#include "core/state/txn.h"
#include "secrets.pb.h"

namespace dkron::state {

Result<void> prepare_set_secret(const PrepareContext& context, store::SetSecretCommand* command);
Result<Outcome> apply_set_secret(Txn& txn, const store::SetSecretCommand& command);
Result<void> prepare_delete_secret(const PrepareContext&, store::DeleteSecretCommand* command);
Result<Outcome> apply_delete_secret(Txn& txn, const store::DeleteSecretCommand& command);
Result<void> prepare_reencrypt_secrets(const PrepareContext&,
                                       store::ReencryptSecretsCommand* command);
Result<Outcome> apply_reencrypt_secrets(Txn& txn, const store::ReencryptSecretsCommand& command);

}  // namespace dkron::state
