// Secrets. The state machine sees only encrypted values, so applying needs no key.
#include <algorithm>

#include "core/state/secrets/rules.h"
#include "core/state/secrets/secret_rows.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

constexpr std::uint32_t kSecretsLimit = 10'000;
// Every server keeps them in memory.
constexpr std::uint64_t kSecretsLimitBytes = std::uint64_t{32} * 1024 * 1024;

std::string secret_key(std::string_view name) {
  return std::string(kSecretRows).append(name);
}

Result<void> check_sealed_secret(const std::string& name, const store::SealedValue& value) {
  if (auto valid = model::check_secret_name(name); !valid) return valid;
  return secrets::plain_size_of(value).transform([](std::size_t) {});
}

void subtract_secret(const store::Secret& secret, store::SecretUsage* usage) {
  const std::uint64_t size = secrets::plain_size_of(secret.value()).value_or(0);
  usage->set_secrets(std::max(usage->secrets(), 1U) - 1);
  usage->set_value_bytes(std::max(usage->value_bytes(), size) - size);
}

void put_secret(Txn& txn, const std::string& name, const store::Secret& secret) {
  txn.put(secret_key(name), secret);
  txn.publish(SecretChanged{name, secret.SerializeAsString()});
}

}  // namespace

Result<void> prepare_set_secret(const PrepareContext& context, store::SetSecretCommand* command) {
  if (!command->is_copy()) {
    model::set_time(command->mutable_now(), context.now);
    command->set_by(context.by);
  }
  return check_sealed_secret(command->name(), command->value());
}

Result<Outcome> apply_set_secret(Txn& txn, const store::SetSecretCommand& command) {
  DK_ASSIGN(const auto stored, txn.find<store::Secret>(secret_key(command.name())));
  DK_ASSIGN(auto usage, txn.read<store::SecretUsage>(kSecretUsageKey));
  if (stored) subtract_secret(*stored, &usage);
  usage.set_secrets(usage.secrets() + 1);
  usage.set_value_bytes(usage.value_bytes() + secrets::plain_size_of(command.value()).value_or(0));
  if (usage.secrets() > kSecretsLimit)
    return refuse(ErrorCode::Conflict, "there are already 10000 secrets; delete unused ones");
  if (usage.value_bytes() > kSecretsLimitBytes)
    return refuse(ErrorCode::Conflict, "the secrets would exceed 32 MiB; delete unused ones");

  store::Secret secret;
  *secret.mutable_value() = command.value();
  *secret.mutable_created_at() = stored ? stored->created_at() : command.now();
  *secret.mutable_changed_at() = command.now();
  secret.set_changed_by(command.by());
  txn.put(kSecretUsageKey, usage);
  put_secret(txn, command.name(), secret);
  secret.mutable_value()->clear_ciphertext();
  return Outcome{ErrorCode::Ok, "", secret.SerializeAsString()};
}

Result<void> prepare_delete_secret(const PrepareContext&, store::DeleteSecretCommand* command) {
  return model::check_secret_name(command->name());
}

Result<Outcome> apply_delete_secret(Txn& txn, const store::DeleteSecretCommand& command) {
  DK_ASSIGN(const auto stored, txn.find<store::Secret>(secret_key(command.name())));
  if (!stored) return refuse(ErrorCode::NotFound, "secret " + command.name() + " not found");
  DK_ASSIGN(auto usage, txn.read<store::SecretUsage>(kSecretUsageKey));
  subtract_secret(*stored, &usage);
  if (usage.secrets() == 0) {
    txn.batch().erase(kSecretUsageKey);
  } else {
    txn.put(kSecretUsageKey, usage);
  }
  txn.batch().erase(secret_key(command.name()));
  txn.publish(SecretChanged{command.name(), ""});
  return Outcome{};
}

Result<void> prepare_reencrypt_secrets(const PrepareContext&,
                                       store::ReencryptSecretsCommand* command) {
  for (const auto& entry : command->entries()) {
    if (!is_destination_secret(entry.name())) DK_TRY(model::check_secret_name(entry.name()));
    DK_TRY(secrets::plain_size_of(entry.value()));
  }
  return {};
}

Result<Outcome> apply_reencrypt_secrets(Txn& txn, const store::ReencryptSecretsCommand& command) {
  store::ReencryptSecretsAnswer answer;
  for (const auto& entry : command.entries()) {
    DK_ASSIGN(auto stored, txn.find<store::Secret>(secret_key(entry.name())));
    if (!stored || !stored->has_value()) continue;
    store::SealedValue& value = *stored->mutable_value();
    const bool is_same_value = value.nonce() == entry.replaced_nonce() &&
                               value.ciphertext().size() == entry.value().ciphertext().size();
    if (!is_same_value) continue;
    value = entry.value();
    put_secret(txn, entry.name(), *stored);
    answer.set_replaced(answer.replaced() + 1);
  }
  return Outcome{ErrorCode::Ok, "", answer.SerializeAsString()};
}

}  // namespace dkron::state
