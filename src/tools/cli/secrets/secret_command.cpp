// `dkron secret`: the secrets that jobs refer to, over the REST API.
#include <array>
#include <boost/json.hpp>

#include "domain/model/secrets.h"
#include "lib/base/text/go_text.h"
#include "lib/base/try.h"
#include "tools/cli/api_command.h"
#include "tools/cli/commands.h"
#include "tools/cli/conventions/names.h"
#include "tools/cli/output/changes.h"
#include "tools/cli/output/columns.h"
#include "tools/cli/secrets/secret_input.h"

namespace dkron::cli {
namespace {

constexpr std::array kSecretSetOptions{
    kApiAddr, Option{"raw", Type::Bool, "", "Store the input byte for byte"}};

constexpr Column kSecretColumns[] = {{"NAME", "name"},
                                     {"KEY", "key_id"},
                                     {"DECRYPTABLE", "decryptable", yes_or_no},
                                     {"CHANGED", "changed_at", time_of},
                                     {"BY", "changed_by"}};
constexpr Table kSecretTable{"Secret", kSecretColumns, "name"};

Result<Reply> list_secrets(const Flags& flags) {
  return fetch_list(flags, "/v1/secrets");
}

Result<Reply> set_secret(const Flags& flags) {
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
  print_item_warning(net::find_header(answer->headers, "X-Dkron-Warning"));
  return Reply{.data = change_of("secret", name, "saved")};
}

Result<Reply> delete_secrets(const Flags& flags) {
  for (const std::string& name : flags.positional) {
    if (auto valid = model::check_secret_name(name); !valid) return fail(valid.error());
  }
  const ApiClient client = client_of(flags);
  return change_each(flags, "secret", "deleted", [&](const std::string& name) -> Result<void> {
    DK_TRY(client.call("DELETE", "/v1/secrets/" + name));
    print_line("secret " + name + " deleted");
    return {};
  });
}

Result<Reply> rotate_secrets(const Flags& flags) {
  const auto answer =
      client_of(flags).call("POST", "/v1/secrets-key/rotate", {}, minutes(5)).and_then(parse);
  if (!answer) return fail(answer.error());
  const json::object* result = answer->if_object();
  const json::value* skipped = result != nullptr ? result->if_contains("undecryptable") : nullptr;
  if (skipped == nullptr || !skipped->is_array())
    return fail(ErrorCode::Corrupt, "the server's response is not the result of a rotation");
  Reply reply{.data = *answer,
              .text = "secrets re-encrypted with key " + text_of(*result, "key_id") + ": " +
                      text_of(*result, "rotated")};
  if (skipped->get_array().empty()) return reply;
  reply.error =
      Error{ErrorCode::Conflict,
            "the server cannot decrypt " + count_text(skipped->get_array().size(), "secret") +
                "; see `dkron secret list`, then add the missing key or set the values again"};
  return reply;
}

}  // namespace

Command secret_command() {
  Command set{
      "set",
      "Create or replace a secret from standard input",
      "Creates or replaces a secret. The value is read from standard input; a terminal\n"
      "does not show it. The line end of a single line is removed. A value with several\n"
      "lines is stored as it is.",
      // An extra argument is probably the value.
      Operands("NAME", "expected exactly one secret name; the value is read from standard input")
          .never_quoted(),
      kSecretSetOptions,
      set_secret,
      {}};
  Command group;
  group.name = "secret";
  group.summary = "Manage the secrets that jobs refer to";
  group.is_ours = true;
  group.commands = {
      {"delete",
       "Delete secrets",
       "",
       {"NAME...", "expected at least one secret name"},
       kPlainOptions,
       delete_secrets,
       {}},
      get_entry_command(NameKind::Secret, "Show a secret, without its value"),
      {"list", "List secrets, without their values", "", "", kPlainOptions, list_secrets,
       list_of(kSecretTable)},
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
