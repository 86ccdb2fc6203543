// The descriptor of secrets.
#include "core/state/secrets/rules.h"
#include "core/state/secrets/secret_rows.h"
#include "core/state/subject_builder.h"

namespace dkron::state {
namespace {

// Values cannot be compared without the key, and a key rotation changes every ciphertext.
std::string secret_content(std::string_view value) {
  return to_row_bytes(parse_as<store::Secret>(value).changed_at());
}

std::string secret_summary(std::string_view value) {
  const auto secret = parse_as<store::Secret>(value);
  return changed_at_text(secret.changed_at()) + ", key " + secret.value().key_id();
}

Write copy_secret(std::string_view name, std::string_view value) {
  const auto secret = parse_as<store::Secret>(value);
  store::SetSecretCommand command;
  command.set_name(std::string(name));
  *command.mutable_value() = secret.value();
  *command.mutable_now() = secret.changed_at();
  command.set_by(secret.changed_by());
  command.set_is_copy(true);
  return make_write(Kind::SetSecret, command);
}

Result<void> check_secret_usage(InvariantCheck& check) {
  DK_ASSIGN(const auto usage, read_message<store::SecretUsage>(check.reader, kSecretUsageKey));
  DK_ASSIGN(auto table, load_secret_table(check.reader));
  std::erase_if(table, [](const auto& entry) { return is_destination_secret(entry.first); });
  std::uint64_t size_bytes = 0;
  for (const auto& [name, secret] : table)
    size_bytes += secrets::plain_size_of(secret.value()).value_or(0);
  check.expect_count(table.size(), usage.secrets(), "secrets");
  check.expect_count(size_bytes, usage.value_bytes(), "bytes in secrets");
  return {};
}

}  // namespace

Subject secrets_subject() {
  Subject subject;
  subject.commands = {
      command_row<apply_set_secret, prepare_set_secret>(
          Kind::SetSecret, "SetSecret", 5, Origin::User,
          [](auto&, auto& c) { return "secret " + go::quote(c.name()) + " saved"; }),
      command_row<apply_delete_secret, prepare_delete_secret>(
          Kind::DeleteSecret, "DeleteSecret", 5, Origin::User,
          [](auto&, auto& c) { return "secret " + go::quote(c.name()) + " deleted"; }),
      command_row<apply_reencrypt_secrets, prepare_reencrypt_secrets>(
          Kind::ReencryptSecrets, "ReencryptSecrets", 5, Origin::User,
          [](auto&, auto&) { return "secrets encrypted with another key"; }),
  };
  subject.rows = {
      {.prefix = kSecretRows,
       .is_readable = is_readable_secret_row,
       .noun = "secret",
       .json_name = "secrets",
       .content = secret_content,
       .summary = secret_summary,
       .copy = copy_secret},
      {.prefix = kSecretUsageKey, .is_readable = is_readable_secret_row},
  };
  subject.check = check_secret_usage;
  return subject;
}

}  // namespace dkron::state
