// Secrets. The state machine sees only encrypted values, so applying needs no key.
#include <algorithm>

#include "core/state/applier.h"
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
  return secrets::plain_size_of(value).map([](std::size_t) {});
}

void subtract_secret(const store::Secret& secret, store::SecretUsage* usage) {
  const std::uint64_t size = secrets::plain_size_of(secret.value()).value_or(0);
  usage->set_secrets(std::max(usage->secrets(), 1U) - 1);
  usage->set_value_bytes(std::max(usage->value_bytes(), size) - size);
}

}  // namespace

Result<void> Applier::prepare_set_secret(const PrepareContext& context,
                                         store::SetSecretCommand* command) {
  model::set_time(command->mutable_now(), context.now);
  command->set_by(context.by);
  return check_sealed_secret(command->name(), command->value());
}

Result<raft::Outcome> Applier::set_secret(const store::SetSecretCommand& command) {
  const auto stored = find<store::Secret>(secret_key(command.name()));
  if (!stored) return fail(stored.error());
  const auto found_usage = find<store::SecretUsage>(std::string(kSecretUsageKey));
  if (!found_usage) return fail(found_usage.error());
  store::SecretUsage usage = found_usage->value_or(store::SecretUsage());
  if (*stored) subtract_secret(**stored, &usage);
  usage.set_secrets(usage.secrets() + 1);
  usage.set_value_bytes(usage.value_bytes() + secrets::plain_size_of(command.value()).value_or(0));
  if (usage.secrets() > kSecretsLimit)
    return refuse(ErrorCode::Conflict, "there are already 10000 secrets; delete unused ones");
  if (usage.value_bytes() > kSecretsLimitBytes)
    return refuse(ErrorCode::Conflict, "the secrets would exceed 32 MiB; delete unused ones");

  store::Secret secret;
  *secret.mutable_value() = command.value();
  *secret.mutable_created_at() = *stored ? (*stored)->created_at() : command.now();
  *secret.mutable_changed_at() = command.now();
  secret.set_changed_by(command.by());
  put(std::string(kSecretUsageKey), usage);
  put_secret(command.name(), secret);
  secret.mutable_value()->clear_ciphertext();
  return Outcome{ErrorCode::Ok, "", secret.SerializeAsString()};
}

void Applier::put_secret(const std::string& name, const store::Secret& secret) {
  put(secret_key(name), secret);
  changes_.emplace_back(SecretChanged{name, secret.SerializeAsString()});
}

Result<void> Applier::prepare_delete_secret(const PrepareContext&,
                                            store::DeleteSecretCommand* command) {
  return model::check_secret_name(command->name());
}

Result<raft::Outcome> Applier::delete_secret(const store::DeleteSecretCommand& command) {
  const auto stored = find<store::Secret>(secret_key(command.name()));
  if (!stored) return fail(stored.error());
  if (!*stored) return refuse(ErrorCode::NotFound, "secret " + command.name() + " not found");
  const auto found_usage = find<store::SecretUsage>(std::string(kSecretUsageKey));
  if (!found_usage) return fail(found_usage.error());
  store::SecretUsage usage = found_usage->value_or(store::SecretUsage());
  subtract_secret(**stored, &usage);
  if (usage.secrets() == 0) {
    batch_.erase(kSecretUsageKey);
  } else {
    put(std::string(kSecretUsageKey), usage);
  }
  batch_.erase(secret_key(command.name()));
  changes_.emplace_back(SecretChanged{command.name(), ""});
  return Outcome{};
}

Result<void> Applier::prepare_reencrypt_secrets(const PrepareContext&,
                                                store::ReencryptSecretsCommand* command) {
  for (const auto& entry : command->entries()) {
    if (auto valid = check_sealed_secret(entry.name(), entry.value()); !valid) return valid;
  }
  return {};
}

Result<raft::Outcome> Applier::reencrypt_secrets(const store::ReencryptSecretsCommand& command) {
  store::ReencryptSecretsAnswer answer;
  for (const auto& entry : command.entries()) {
    auto stored = find<store::Secret>(secret_key(entry.name()));
    if (!stored) return fail(stored.error());
    if (!*stored) continue;
    store::SealedValue& value = *(*stored)->mutable_value();
    const bool is_same_value = value.nonce() == entry.replaced_nonce() &&
                               value.ciphertext().size() == entry.value().ciphertext().size();
    if (!is_same_value) continue;
    value = entry.value();
    put_secret(entry.name(), **stored);
    answer.set_replaced(answer.replaced() + 1);
  }
  return Outcome{ErrorCode::Ok, "", answer.SerializeAsString()};
}

}  // namespace dkron::state
