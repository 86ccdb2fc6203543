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
#include "tools/cli/output/columns.h"

namespace dkron::cli {
namespace {

constexpr const char* kNoTokenId = "expected an ID that `dkron join-token list` shows";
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

Result<Reply> create_join_token(const Flags& flags) {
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
  return Reply{.data = created, .text = text_of(created, "token"), .is_only_copy = true};
}

std::string token_uses_cell(const json::object& token) {
  return text_of(token, "used") + "/" + text_of(token, "uses");
}

constexpr Column kJoinTokenColumns[] = {{"ID", "id"},
                                        {"ROLE", "role"},
                                        {"STATE", "state"},
                                        {"USED", "used uses", token_uses_cell},
                                        {"EXPIRES", "expires_at", time_of},
                                        {"TAGS", "tags", pairs_or_dash},
                                        {"CREATOR", "created_by", text_or_dash}};
constexpr Table kJoinTokenTable{"JoinToken", kJoinTokenColumns, "id"};

Result<Reply> list_join_tokens(const Flags& flags) {
  return fetch_list(flags, "/v1/join-tokens");
}

Result<Reply> revoke_join_token(const Flags& flags) {
  // A whole token must not end up in a URL, and so in logs.
  const std::string& id = flags.positional.front();
  if (id.find('.') != id.npos) return usage_error(kNoTokenId);
  DK_TRY(client_of(flags).call("DELETE", "/v1/join-tokens/" + net::encode_segment(id)));
  return Reply{
      .data = change_of("join_token", id, "revoked"),
      .text = "Revoked join token " + id + ". Nodes that joined with it stay in the cluster."};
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
      {"list", "List the join tokens", "", "", kPlainOptions, list_join_tokens,
       list_of(kJoinTokenTable)},
      {"revoke",
       "Revoke a join token",
       "",
       {"ID", kNoTokenId},
       kPlainOptions,
       revoke_join_token,
       {}}};
  return group;
}

}  // namespace dkron::cli
