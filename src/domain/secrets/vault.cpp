#include "domain/secrets/vault.h"

#include "lib/base/text/go_text.h"

namespace dkron::secrets {

Result<void> Vault::check_has_key() const {
  if (!keys_.is_empty()) return {};
  if (is_witness_) {
    return fail(ErrorCode::Conflict,
                server_name_ + " is a witness, so it has no key for secrets; use another server");
  }
  return fail(ErrorCode::Conflict,
              "server " + server_name_ +
                  " has no key for secrets; write the output of `dkron keygen` to a file, copy it "
                  "to every server, and set secrets-key-file");
}

Result<store::SetSecretCommand> Vault::seal(const std::string& name, std::string_view value) const {
  if (auto valid = model::check_secret_name(name); !valid) return fail(valid.error());
  if (value.empty()) return invalid("the secret's value is empty");
  if (value.size() > model::kSecretValueLimitBytes)
    return fail(ErrorCode::TooLarge, "the secret's value is larger than 64 KiB");
  if (auto has_key = check_has_key(); !has_key) return fail(has_key.error());
  store::SetSecretCommand command;
  command.set_name(name);
  *command.mutable_value() = keys_.seal(name, value);
  return command;
}

Result<std::string> Vault::open_one(const std::string& name) const {
  const std::string subject = "secret " + go::quote(name);
  const auto found = table_.find(name);
  if (found == table_.end()) {
    return fail(ErrorCode::NotFound,
                subject + " does not exist; create it with `dkron secret set " + name + "`");
  }
  const store::SealedValue& sealed = found->second.value();
  auto value = keys_.open(name, sealed);
  if (value) return value;
  const std::string why = value.error().code == ErrorCode::NotFound
                              ? "server " + server_name_ + " does not have key " + sealed.key_id() +
                                    "; add the key to its secrets-key-file, or set the secret again"
                              : value.error().message + "; set the secret again";
  return fail(value.error().code, subject + " cannot be decrypted: " + why);
}

model::RunSecrets Vault::open(const model::JobSecrets& references) const {
  model::RunSecrets secrets;
  std::size_t size_bytes = 0;
  for (const std::string& name : model::secret_names(references)) {
    auto value = open_one(name);
    if (!value) return {.error = value.error().message};
    size_bytes += value->size();
    if (size_bytes > kRunLimitBytes)
      return {.error = "the job's secrets are larger than 256 KiB together"};
    secrets.values[name] = std::move(*value);
  }
  for (const auto& [variable, name] : references.env) {
    if (secrets.values.at(name).find('\0') == std::string::npos) continue;
    return {.error = "secret " + go::quote(name) +
                     " contains a NUL byte, so it cannot be a variable; store it in Base64"};
  }
  return secrets;
}

std::string Vault::find_obstacle(const model::JobSecrets& references) const {
  if (!is_witness_) return open(references).error;
  for (const std::string& name : model::secret_names(references)) {
    if (!table_.contains(name)) return open_one(name).error().message;
  }
  return "";
}

store::ReencryptSecretsCommand Vault::reencrypt_next(
    std::string* last_name, std::vector<std::string>* undecryptable) const {
  store::ReencryptSecretsCommand command;
  std::size_t size_bytes = 0;
  for (auto at = table_.upper_bound(*last_name); at != table_.end() && size_bytes < kBatchBytes;
       ++at) {
    const auto& [name, secret] = *at;
    *last_name = name;
    if (secret.value().key_id() == keys_.first_id()) continue;
    const auto value = keys_.open(name, secret.value());
    if (!value) {
      undecryptable->push_back(name);
      continue;
    }
    auto* entry = command.add_entries();
    entry->set_name(name);
    entry->set_replaced_nonce(secret.value().nonce());
    *entry->mutable_value() = keys_.seal(name, *value);
    size_bytes += entry->ByteSizeLong();
  }
  return command;
}

}  // namespace dkron::secrets
