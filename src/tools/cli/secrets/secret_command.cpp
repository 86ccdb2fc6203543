// `dkron secret`: the secrets that jobs refer to, over the REST API.
#include <array>
#include <boost/json.hpp>

#include "domain/model/secrets.h"
#include "lib/base/text/go_text.h"
#include "tools/cli/api_command.h"
#include "tools/cli/commands.h"
#include "tools/cli/conventions/names.h"
#include "tools/cli/secrets/secret_input.h"
#include "tools/cli/table.h"

namespace dkron::cli {
namespace {

constexpr std::array kSecretListOptions{kApiAddr, kFormat};
constexpr std::array kSecretSetOptions{
    kApiAddr, Option{"raw", Type::Bool, "", "Store the input byte for byte"}};

std::string secret_table(const json::array& secrets) {
  std::vector<std::vector<std::string>> rows;
  for (const json::value& value : secrets) {
    const json::object* secret = value.if_object();
    if (secret == nullptr) continue;
    rows.push_back({text_of(*secret, "name"), text_of(*secret, "key_id"),
                    is_true(*secret, "decryptable") ? "yes" : "no", time_of(*secret, "changed_at"),
                    text_of(*secret, "changed_by")});
  }
  return format_table({"NAME", "KEY", "DECRYPTABLE", "CHANGED", "BY"}, rows);
}

Result<int> list_secrets(const Flags& flags) {
  return print_list(flags, kSecretListOptions, "/v1/secrets", secret_table);
}

Result<int> set_secret(const Flags& flags) {
  if (flags.positional.size() != 1)
    return usage_error("expected exactly one secret name; the value is read from standard input");
  const std::string& name = flags.positional.front();
  if (auto valid = model::check_secret_name(name); !valid) return fail(valid.error());
  auto value = read_secret_input(name);
  if (!go::parse_bool(flags.get("raw", kSecretSetOptions)).value_or(false))
    value = value.and_then(secret_from_text);
  if (!value) return fail(value.error());
  if (value->size() > model::kSecretValueLimitBytes)
    return fail(ErrorCode::TooLarge, "the secret's value is larger than 64 KiB");
  const auto answer = client_of(flags).ask("PUT", "/v1/secrets/" + name, std::move(*value));
  if (!answer) return fail(answer.error());
  if (!ApiClient::is_success(*answer)) return ApiClient::failure(*answer, ErrorCode::Io);
  print_line("secret " + name + " saved");
  const std::string_view warning = net::find_header(answer->headers, "X-Dkron-Warning");
  if (!warning.empty()) print_line("  warning: " + std::string(warning));
  return 0;
}

Result<int> delete_secrets(const Flags& flags) {
  if (flags.positional.empty()) return usage_error("expected at least one secret name");
  for (const std::string& name : flags.positional) {
    if (auto valid = model::check_secret_name(name); !valid) return fail(valid.error());
  }
  const ApiClient client = client_of(flags);
  for (const std::string& name : flags.positional) {
    if (auto answer = client.call("DELETE", "/v1/secrets/" + name); !answer)
      return fail(answer.error());
    print_line("secret " + name + " deleted");
  }
  return 0;
}

Result<int> rotate_secrets(const Flags& flags) {
  const auto answer =
      client_of(flags).call("POST", "/v1/secrets-key/rotate", {}, minutes(5)).and_then(parse);
  if (!answer) return fail(answer.error());
  const json::object* result = answer->if_object();
  const json::value* skipped = result != nullptr ? result->if_contains("undecryptable") : nullptr;
  if (skipped == nullptr || !skipped->is_array())
    return fail(ErrorCode::Corrupt, "the server's response is not the result of a rotation");
  print_line("secrets re-encrypted with key " + text_of(*result, "key_id") + ": " +
             text_of(*result, "rotated"));
  if (skipped->get_array().empty()) return 0;
  return fail(ErrorCode::Conflict,
              "the server cannot decrypt " + count_text(skipped->get_array().size(), "secret") +
                  "; see `dkron secret list`, then add the missing key or set the values again");
}

}  // namespace

Command secret_command() {
  Command set{"set",
              "Create or replace a secret from standard input",
              "Creates or replaces a secret. The value is read from standard input; a terminal\n"
              "does not show it. The line end of a single line is removed. A value with several\n"
              "lines is stored as it is.",
              "NAME",
              kSecretSetOptions,
              set_secret,
              {}};
  // The usual error would quote an extra argument, which is probably the value.
  set.takes = Command::Arguments::Any;
  Command group;
  group.name = "secret";
  group.summary = "Manage the secrets that jobs refer to";
  group.is_ours = true;
  group.commands = {
      {"delete", "Delete secrets", "", "NAME...", kPlainOptions, delete_secrets, {}},
      get_entry_command(NameKind::Secret, "Show a secret, without its value"),
      {"list", "List secrets, without their values", "", "", kSecretListOptions, list_secrets, {}},
      {"rotate",
       "Encrypt every secret with the first key",
       "Encrypts every secret with the first key in the server's secrets-key-file. Every\n"
       "server must have that key before you run this.",
       "",
       kPlainOptions,
       rotate_secrets,
       {}},
      std::move(set),
  };
  return group;
}

}  // namespace dkron::cli
