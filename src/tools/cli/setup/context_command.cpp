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
#include "tools/cli/output/columns.h"
#include "tools/cli/setup/node_files.h"

namespace dkron::cli {
namespace {

constexpr std::array kContextAddOptions{
    Option{"api-addr", Type::String, "", kApiAddr.usage},
    Option{"backup", Type::String, "",
           "Location of the cluster's backup, which is shown when no server responds"},
    Option{
        "token", Type::String, "",
        "Secret of an ACL token, or - to read it from standard input\n(environment: DKRON_TOKEN)"},
    Option{"trusted-ca-file", Type::String, "", "CA certificates (PEM) to copy into the context"},
    Option{"update", Type::Bool, "", "Change only the given flags of an existing context"}};

Result<Path> copy_context_authorities(const std::string& name, const std::string& file) {
  DK_ASSIGN(const std::string text, read_input(file).and_then(decode_saved_text));
  const auto certificates = net::split_certificates(text);
  if (certificates.empty()) return invalid(file + " has no PEM certificate");
  DK_ASSIGN(Path copy, context_ca_file(name));
  DK_TRY(make_directories(copy.parent_path()));
  DK_TRY(write_file_durably(copy, joined(certificates, "\n")));
  return copy;
}

Result<Reply> add_context(const Flags& flags) {
  if (flags.has("cert-file") || flags.has("key-file"))
    return usage_error(
        "a context holds no client certificate; set DKRON_CERT_FILE and DKRON_KEY_FILE");
  const std::string& name = flags.positional.front();
  DK_ASSIGN(const Path file, context_file(name));
  const bool is_new = !flags.is_on("update");
  if (is_new && is_present(file))
    return fail(ErrorCode::Conflict,
                "the context " + name + " already exists; change it with --update");
  DK_ASSIGN(auto context,
            is_new ? ClusterContext{name, api_address_variable()} : read_context(name));
  if (flags.has("api-addr")) context.addresses = given_value(flags, "api-addr");
  if (flags.has("backup")) context.backup = backup_location(flags);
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
  return Reply{.data = change_of("context", name, "saved")};
}

// Without its token, and without the passwords in its addresses.
json::object shown_context(const ClusterContext& context) {
  json::object shown{
      {"name", context.name},
      {"current", context.name == current_context_name()},
      {"api_addr", joined(split_api_addresses(context.addresses), ",", without_credentials)},
      {"trusted_ca_file", context.trusted_file}};
  if (!context.backup.empty()) shown["backup"] = context.backup;
  return shown;
}

Result<Reply> show_context(const Flags& flags) {
  DK_ASSIGN(const auto context, read_context(flags.positional.front()));
  return Reply{.data = shown_context(context)};
}

constexpr Column kContextColumns[] = {
    {"NAME", "name"}, {"CURRENT", "current", yes_or_no}, {"ADDRESSES", "api_addr"}};
constexpr Table kContextTable{kOwnRows, kContextColumns, "name"};

Result<Reply> list_contexts(const Flags&) {
  json::array items;
  for (const std::string& name : context_names()) {
    const auto context = read_context(name);
    if (!context) {
      std::fprintf(stderr, "warning: %s\n", context.error().message.c_str());
      continue;
    }
    items.push_back(shown_context(*context));
  }
  return Reply{.data = std::move(items)};
}

Result<Reply> select_context(const Flags& flags) {
  const std::string& name = flags.positional.front();
  DK_TRY(use_context(name));
  print_line("The current context is " + name + ".");
  for (const char* variable : {"DKRON_CONTEXT", "DKRON_API_ADDR", "DKRON_CONFIG", "DKRON_TOKEN"}) {
    if (const char* value = std::getenv(variable); value != nullptr && *value != '\0')
      std::fprintf(stderr, "warning: %s is set, and takes precedence\n", variable);
  }
  return Reply{.data = change_of("context", name, "selected")};
}

Result<Reply> remove_context(const Flags& flags) {
  const std::string& name = flags.positional.front();
  DK_TRY(delete_context(name));
  return Reply{.data = change_of("context", name, "deleted"),
               .text = "Deleted context " + name + "."};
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
  const Operands name("NAME", "expected the name of a context");
  group.commands = {
      {"add", "Save a context", "", name, kContextAddOptions, add_context, {}},
      {"delete", "Delete a context, without revoking its token", "", name, {}, remove_context, {}},
      {"get", "Show a context, without its token", "", name, {}, show_context, document_output()},
      {"list", "List the contexts", "", "", {}, list_contexts, list_of(kContextTable)},
      {"use", "Select the current context", "", name, {}, select_context, {}}};
  for (Command& command : group.commands) {
    command.reads_config = false;
    command.takes_context = false;
  }
  return group;
}

}  // namespace dkron::cli
