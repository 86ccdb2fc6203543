// `dkron join-token`, over the REST API.
#include <boost/json.hpp>
#include <cstdio>

#include "lib/base/text/saved_text.h"
#include "lib/base/try.h"
#include "lib/net/http/http.h"
#include "tools/cli/api_command.h"
#include "tools/cli/commands.h"
#include "tools/cli/conventions/names.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/table.h"

namespace dkron::cli {
namespace {

constexpr std::array kJoinTokenListOptions{kApiAddr, kFormat};
constexpr std::array kJoinTokenOptions{
    kApiAddr,
    Option{"address", Type::Strings, "",
           "RPC address at which the new node reaches a server. Can be repeated.\n"
           "Defaults to the addresses that the servers advertise."},
    Option{"agent", Type::Bool, "", "The token adds agents"},
    Option{"server", Type::Bool, "", "The token adds servers, and so gives full control"},
    Option{"tag", Type::Strings, "", "Tag to bind to the node, as key=value. Can be repeated."},
    Option{"ttl", Type::Duration, "1h", "How long the token is valid"},
    Option{"uses", Type::Int, "1", "Number of nodes that can join with the token"},
    Option{"witness", Type::Bool, "", "The token adds witnesses, which vote but get no keys"}};

Result<int> create_join_token(const Flags& flags) {
  std::vector<std::string> roles{"server", "witness", "agent"};
  std::erase_if(roles, [&flags](const std::string& role) { return !flags.is_on(role); });
  if (roles.size() != 1) return usage_error("set exactly one of --server, --witness and --agent");
  json::object tags;
  for (const std::string& tag : list_values(flags, "tag")) {
    const std::size_t equals = tag.find('=');
    if (equals == 0 || equals == tag.npos) return usage_error("--tag must be key=value");
    if (!tags.emplace(tag.substr(0, equals), tag.substr(equals + 1)).second)
      return usage_error("the tag " + tag.substr(0, equals) + " is given more than once");
  }
  DK_ASSIGN(const Duration ttl, config::read_duration(flags.get("ttl", kJoinTokenOptions)));
  json::object request{{"role", roles.front()},
                       {"tags", std::move(tags)},
                       {"ttl", format_duration(ttl)},
                       {"uses", config::read_int(flags.get("uses", kJoinTokenOptions))}};
  if (const auto addresses = list_values(flags, "address"); !addresses.empty())
    request["addresses"] = json::array(addresses.begin(), addresses.end());
  DK_ASSIGN(const auto created, object_from(client_of(flags).call("POST", "/v1/join-tokens",
                                                                  json::serialize(request))));
  if (!created.contains("token"))
    return fail(ErrorCode::Corrupt, "the server's response has no token");
  const std::string note = "Token " + text_of(created, "id") + " is valid until " +
                           time_of(created, "expires_at") + ". Use it with `dkron join TOKEN`.";
  std::fprintf(stderr, "%s\n", escape_control_characters(note).c_str());
  print_line(text_of(created, "token"));
  return 0;
}

Result<int> list_join_tokens(const Flags& flags) {
  return print_list(flags, kJoinTokenListOptions, "/v1/join-tokens", [](const json::array& tokens) {
    std::vector<std::vector<std::string>> rows;
    for (const json::value& item : tokens) {
      if (!item.is_object()) continue;
      const json::object& token = item.get_object();
      rows.push_back({text_of(token, "id"), text_of(token, "role"), text_of(token, "state"),
                      text_of(token, "used") + "/" + text_of(token, "uses"),
                      time_of(token, "expires_at"), pairs_or_dash(token, "tags"),
                      text_or_dash(token, "created_by")});
    }
    return format_table({"ID", "ROLE", "STATE", "USED", "EXPIRES", "TAGS", "CREATOR"}, rows);
  });
}

Result<int> revoke_join_token(const Flags& flags) {
  // A whole token must not end up in a URL, and so in logs.
  const std::string id = flags.positional.empty() ? "" : flags.positional.front();
  if (id.empty() || id.find('.') != id.npos)
    return usage_error("expected an ID that `dkron join-token list` shows");
  DK_TRY(client_of(flags).call("DELETE", "/v1/join-tokens/" + net::encode_segment(id)));
  print_line("Revoked join token " + id + ". Nodes that joined with it stay in the cluster.");
  return 0;
}

}  // namespace

Command join_token_command() {
  Command group;
  group.name = "join-token";
  group.summary = "Manage the tokens with which nodes join";
  group.is_ours = true;
  group.commands = {
      {"create",
       "Create a join token",
       "Creates a token for `dkron join`, and prints only the token on standard output.\n"
       "It cannot be shown again.",
       "",
       kJoinTokenOptions,
       create_join_token,
       {}},
      get_entry_command(NameKind::JoinToken, "Show a join token, without its secret", "ID"),
      {"list", "List the join tokens", "", "", kJoinTokenListOptions, list_join_tokens, {}},
      {"revoke", "Revoke a join token", "", "ID", kPlainOptions, revoke_join_token, {}}};
  return group;
}

}  // namespace dkron::cli
