// `dkron context`. It never calls a server.
#include <boost/json.hpp>
#include <cstdio>
#include <cstdlib>

#include "lib/base/text/lists.h"
#include "lib/base/text/saved_text.h"
#include "lib/base/try.h"
#include "lib/net/tls/certificate_info.h"
#include "tools/cli/api_addresses.h"
#include "tools/cli/commands.h"
#include "tools/cli/contexts.h"
#include "tools/cli/credentials.h"
#include "tools/cli/default_addresses.h"
#include "tools/cli/setup/node_files.h"
#include "tools/cli/table.h"

namespace dkron::cli {
namespace {

constexpr std::array kContextGetOptions{kDocumentFormat};
constexpr std::array kContextListOptions{kFormat};
constexpr std::array kContextAddOptions{
    Option{"api-addr", Type::String, "", kApiAddr.usage},
    Option{
        "token", Type::String, "",
        "Secret of an ACL token, or - to read it from standard input\n(environment: DKRON_TOKEN)"},
    Option{"trusted-ca-file", Type::String, "", "CA certificates (PEM) to copy into the context"},
    Option{"update", Type::Bool, "", "Change only the given flags of an existing context"}};

Result<std::string> context_argument(const Flags& flags) {
  if (flags.positional.empty()) return usage_error("expected the name of a context");
  return flags.positional.front();
}

Result<Path> copy_context_authorities(const std::string& name, const std::string& file) {
  DK_ASSIGN(const std::string text, read_input(file).and_then(decode_saved_text));
  const auto certificates = net::split_certificates(text);
  if (certificates.empty()) return invalid(file + " has no PEM certificate");
  DK_ASSIGN(Path copy, context_ca_file(name));
  DK_TRY(make_directories(copy.parent_path()));
  DK_TRY(write_file_durably(copy, joined(certificates, "\n")));
  return copy;
}

Result<int> add_context(const Flags& flags) {
  if (flags.has("cert-file") || flags.has("key-file"))
    return usage_error(
        "a context holds no client certificate; set DKRON_CERT_FILE and DKRON_KEY_FILE");
  DK_ASSIGN(const std::string name, context_argument(flags));
  DK_ASSIGN(const Path file, context_file(name));
  const bool is_new = !flags.is_on("update");
  if (is_new && is_present(file))
    return fail(ErrorCode::Conflict,
                "the context " + name + " already exists; change it with --update");
  DK_ASSIGN(auto context,
            is_new ? ClusterContext{name, api_address_variable()} : read_context(name));
  if (flags.has("api-addr")) context.addresses = given_value(flags, "api-addr");
  if (context.addresses.empty()) return usage_error("set --api-addr to the servers' addresses");
  const auto urls = split_api_addresses(context.addresses);
  DK_TRY(check_api_addresses(urls));
  context.addresses = joined(urls, ",");
  DK_ASSIGN(const auto given, read_client_settings(flags, false));
  if (is_new || flags.has("token")) {
    DK_ASSIGN(const std::string token,
              given.token == "-" ? read_input("-").and_then(decode_saved_text) : given.token);
    context.token = go::trim_space(token);
    DK_TRY(find_authorization({.token = context.token}, ""));
  }
  const bool sets_authority = is_new || flags.has("trusted-ca-file");
  if (sets_authority) context.trusted_file = given.trusted_file;
  for (const std::string& url : urls) {
    if (url.starts_with("https://")) continue;
    if (!context.trusted_file.empty() || !url.starts_with("http://"))
      return usage_error(without_credentials(url) + " must start with https://");
  }
  if (sets_authority && !context.trusted_file.empty()) {
    DK_ASSIGN(context.trusted_file, copy_context_authorities(name, given.trusted_file));
  }
  DK_TRY(save_context(context));
  if (current_context_name().empty()) DK_TRY(use_context(name));
  print_line("Saved context " + name +
             (current_context_name() == name
                  ? ". It is the current one."
                  : ". Select it with `dkron context use " + name + "`."));
  return 0;
}

// Without its token, and without the passwords in its addresses.
json::object shown_context(const ClusterContext& context) {
  return {{"name", context.name},
          {"current", context.name == current_context_name()},
          {"api_addr", joined(split_api_addresses(context.addresses), ",", without_credentials)},
          {"trusted_ca_file", context.trusted_file}};
}

Result<int> show_context(const Flags& flags) {
  DK_TRY(wants_json(flags, kContextGetOptions));
  DK_ASSIGN(const auto context, context_argument(flags).and_then(read_context));
  print_line(formatted(flags, json::serialize(shown_context(context))));
  return 0;
}

Result<int> list_contexts(const Flags& flags) {
  DK_ASSIGN(const bool as_json, wants_json(flags, kContextListOptions));
  json::array items;
  std::vector<std::vector<std::string>> rows;
  for (const std::string& name : context_names()) {
    const auto context = read_context(name);
    if (!context) {
      std::fprintf(stderr, "warning: %s\n", context.error().message.c_str());
      continue;
    }
    const json::object item = shown_context(*context);
    items.push_back(item);
    rows.push_back({name, is_true(item, "current") ? "yes" : "no", text_of(item, "api_addr")});
  }
  print_line(as_json ? formatted(flags, json::serialize(items))
                     : format_table({"NAME", "CURRENT", "ADDRESSES"}, rows));
  return 0;
}

Result<int> select_context(const Flags& flags) {
  DK_ASSIGN(const std::string name, context_argument(flags));
  DK_TRY(use_context(name));
  print_line("The current context is " + name + ".");
  for (const char* variable : {"DKRON_CONTEXT", "DKRON_API_ADDR", "DKRON_CONFIG", "DKRON_TOKEN"}) {
    if (const char* value = std::getenv(variable); value != nullptr && *value != '\0')
      std::fprintf(stderr, "warning: %s is set, and takes precedence\n", variable);
  }
  return 0;
}

Result<int> remove_context(const Flags& flags) {
  DK_ASSIGN(const std::string name, context_argument(flags));
  DK_TRY(delete_context(name));
  print_line("Deleted context " + name + ".");
  return 0;
}

}  // namespace

Command context_command() {
  Command group;
  group.name = "context";
  group.summary = "Save the addresses, CA and token of each cluster";
  group.description =
      "Commands use the current context, or the one that DKRON_CONTEXT names. Flags, environment\n"
      "variables and --config take precedence. A context's token and CA are used only for its\n"
      "own addresses. --context selects one for a single command, and overrides the environment.";
  group.is_ours = true;
  group.commands = {{"add", "Save a context", "", "NAME", kContextAddOptions, add_context, {}},
                    {"delete",
                     "Delete a context, without revoking its token",
                     "",
                     "NAME",
                     {},
                     remove_context,
                     {}},
                    {"get",
                     "Show a context, without its token",
                     "",
                     "NAME",
                     kContextGetOptions,
                     show_context,
                     {}},
                    {"list", "List the contexts", "", "", kContextListOptions, list_contexts, {}},
                    {"use", "Select the current context", "", "NAME", {}, select_context, {}}};
  for (Command& command : group.commands) {
    command.reads_config = false;
    command.takes_context = false;
  }
  return group;
}

}  // namespace dkron::cli
