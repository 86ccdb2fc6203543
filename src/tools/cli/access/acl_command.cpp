// `dkron acl ...`: its flags and output. acl_calls.h sends the requests.
#include <boost/json.hpp>
#include <cstdio>

#include "domain/auth/policy.h"
#include "domain/model/wire.h"
#include "lib/base/clock.h"
#include "lib/base/error_detail.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/saved_text.h"
#include "lib/base/try.h"
#include "tools/cli/access/acl_calls.h"
#include "tools/cli/api_command.h"
#include "tools/cli/commands.h"
#include "tools/cli/history/pipeline_text.h"
#include "tools/cli/output/columns.h"
#include "tools/cli/rpc_call.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr std::array kAclOptions{
    kCallOptions[0], Option{kApiAddr.name, Type::String, "",
                            "Address of a server's HTTP API, to use instead of --rpc-addr\n"
                            "(environment: DKRON_API_ADDR)"}};
constexpr Option kPolicyName{"name", Type::String, "", "Name of the policy"};
constexpr Option kAccessor{"accessor", Type::String, "", "Accessor ID of the token"};
constexpr std::array kPolicyApplyOptions{
    kPolicyName,
    Option{"rules-file", Type::String, "", "JSON file with the rules, or - for standard input"}};
constexpr std::array kPolicyInfoOptions{kPolicyName};
constexpr std::array kPolicyDeleteOptions{kPolicyName};
constexpr std::array kTokenInfoOptions{kAccessor};
constexpr std::array kTokenDeleteOptions{kAccessor};
constexpr std::array kTokenCreateOptions{
    Option{"name", Type::String, "", "Name of the token, for job history and the audit log"},
    Option{"type", Type::String, "client", "Type of the token: client or management"},
    Option{"policy", Type::Strings, "", "Policy of a client token. Required; can be repeated."},
    Option{"ttl", Type::String, "", "How long the token is valid, such as 30m or 720h"},
    Option{"expires", Type::String, "",
           "When the token expires, such as 30d or 2030-01-02T03:04:05Z"}};

// The argument, or the flag that can replace it.
Result<std::string> acl_subject(const Flags& flags, const Option& flag) {
  const std::string name(flag.name);
  if (flags.has(name) && !flags.positional.empty())
    return usage_error("give the " + name + " either as an argument or with --" + name);
  std::string subject = flags.has(name) ? flags.get(name, {}) : flags.positional.front();
  if (subject.empty()) return usage_error("the " + name + " is required");
  return subject;
}

const char* token_type_name(const AclToken& token) {
  return token.type() == types::v1::TOKEN_TYPE_MANAGEMENT ? "management" : "client";
}

std::string token_time(const google::protobuf::Timestamp& time, const char* if_absent) {
  const Instant instant = model::get_wire_time(time);
  return instant.is_zero() ? if_absent : format_rfc3339(instant);
}

// For a program, "2024-10-06 11:03:36.605368 +0000 UTC", as Dkron Pro prints it.
std::string token_time_as_in_go(const google::protobuf::Timestamp& time) {
  if (prints_to_terminal()) return readable_time(model::get_wire_time(time));
  std::string text = token_time(time, "");
  if (text.empty()) return text;
  text[text.find('T')] = ' ';
  return text.replace(text.size() - 1, 1, " +0000 UTC");
}

json::object token_to_json(const AclToken& token) {
  json::array policies;
  for (const std::string& name : token.policies()) policies.emplace_back(name);
  json::object object{{"accessor", token.accessor()},   {"name", token.name()},
                      {"type", token_type_name(token)}, {"policies", std::move(policies)},
                      {"create_time", nullptr},         {"expire_time", nullptr}};
  if (token.has_create_time()) object["create_time"] = token_time(token.create_time(), "");
  if (token.has_expire_time()) object["expire_time"] = token_time(token.expire_time(), "");
  if (!token.secret().empty()) object["secret"] = token.secret();
  return object;
}

json::object policy_to_json(const AclPolicy& policy) {
  return {{"Name", policy.name()}, {"Rules", policy.rules()}, {"Builtin", policy.builtin()}};
}

Reply show_token(const AclToken& token) {
  std::string text = "Accessor ID: " + token.accessor() +
                     "\nSecret: " + (token.secret().empty() ? "<hidden>" : token.secret()) +
                     "\nName: " + escape_control_characters(token.name()) +
                     "\nType: " + token_type_name(token);
  if (token.has_create_time()) text += "\nCreateTime: " + token_time_as_in_go(token.create_time());
  if (token.has_expire_time()) text += "\nExpireTime: " + token_time_as_in_go(token.expire_time());
  return {.data = token_to_json(token),
          .text = text + "\nPolicies: " + joined(token.policies(), ","),
          .is_only_copy = !token.secret().empty()};
}

std::string policy_names_cell(const json::object& token, std::string_view field) {
  return joined(strings_in(token, field), ",");
}

std::string expiry_cell(const json::object& token, std::string_view field) {
  return text_of(token, field).empty() ? "never" : exact_time_of(token, field);
}

constexpr Column kTokenColumns[] = {{"Accessor ID", "accessor"},
                                    {"Name", "name"},
                                    {"Type", "type"},
                                    {"Policies", "policies", policy_names_cell},
                                    {"Expires", "expire_time", expiry_cell}};
constexpr Table kTokenTable{"Token", kTokenColumns, "accessor"};
constexpr Column kPolicyColumns[] = {{"Name", "Name"}, {"Built-in", "Builtin"}};
constexpr Table kPolicyTable{"Policy", kPolicyColumns, "Name"};

template <class Item>
Result<Reply> show_acl_list(const Result<std::vector<Item>>& items,
                            json::object (*to_object)(const Item&)) {
  if (!items) return fail(items.error());
  json::array objects;
  for (const Item& item : *items) objects.push_back(to_object(item));
  return Reply{.data = std::move(objects)};
}

Result<Instant> read_expiry_flags(const Flags& flags) {
  if (flags.has("expires")) {
    const auto time = read_time_argument(flags.get("expires", {}));
    if (!time || time->is_zero())
      return usage_error("--expires must be a time such as 2030-01-02T03:04:05Z");
    return time;
  }
  if (!flags.has("ttl")) return Instant();
  const auto length = parse_duration(flags.get("ttl", {}));
  if (!length || *length <= Duration(0))
    return usage_error("--ttl must be a positive duration such as 30m or 720h");
  return system_clock().wall() + *length;
}

Result<Reply> create_acl_token(const Flags& flags) {
  const std::string type = flags.get("type", kTokenCreateOptions);
  if (type != "client" && type != "management")
    return usage_error("--type must be client or management");
  const auto expiry = read_expiry_flags(flags);
  if (!expiry) return fail(expiry.error());
  AclToken token;
  token.set_name(flags.get("name", {}));
  if (find_invalid_utf8(token.name())) return usage_error("--name is not valid UTF-8");
  token.set_type(type == "client" ? types::v1::TOKEN_TYPE_CLIENT
                                  : types::v1::TOKEN_TYPE_MANAGEMENT);
  if (!expiry->is_zero()) model::set_wire_time(token.mutable_expire_time(), *expiry);
  if (flags.has("policy") && type != "client")
    return usage_error("--policy is only for client tokens; a management token may do everything");
  for (const std::string& name : list_values(flags, "policy")) {
    if (auto valid = auth::check_policy_name(name); !valid) return fail(valid.error());
    token.add_policies(name);
  }
  if (type == "client" && token.policies().empty()) {
    return usage_error(
        "--policy is required: name one from `dkron acl policy list`, such as readonly. "
        "`--policy default` allows writing every job and using every secret");
  }
  return request_token(flags, token).transform(show_token);
}

Result<Reply> list_acl_tokens(const Flags& flags) {
  return show_acl_list(fetch_tokens(flags), token_to_json);
}

Result<Reply> show_acl_token(const Flags& flags) {
  DK_ASSIGN(const std::string accessor, acl_subject(flags, kAccessor));
  return fetch_token(flags, accessor).transform(show_token);
}

Result<Reply> delete_acl_token(const Flags& flags) {
  const auto accessor = acl_subject(flags, kAccessor);
  if (!accessor) return fail(accessor.error());
  if (auto done = request_token_deletion(flags, *accessor); !done) {
    if (done.error().detail == ErrorDetail::TokenNotFound)
      done.error().message += "; use an accessor ID from `dkron acl token list`";
    return fail(done.error());
  }
  return Reply{.data = change_of("token", *accessor, "deleted"),
               .text = "Deleted token " + *accessor};
}

Result<Reply> apply_acl_policy(const Flags& flags) {
  const auto name = acl_subject(flags, kPolicyName);
  if (!name) return fail(name.error());
  if (auto valid = auth::check_policy_name(*name); !valid) return fail(valid.error());
  const std::string file = flags.get("rules-file", {});
  if (file.empty()) return usage_error("--rules-file is required");
  const auto rules = read_input(file).and_then(decode_saved_text);
  if (!rules) return fail(rules.error());
  const auto parsed = auth::parse_policy(*rules);
  if (!parsed) return fail(ErrorCode::Corrupt, file + ": " + parsed.error().message);
  for (const std::string& warning : parsed->warnings)
    std::fprintf(stderr, "warning: %s\n", escape_control_characters(warning).c_str());
  AclPolicy policy;
  policy.set_name(*name);
  policy.set_rules(*rules);
  if (auto sent = send_policy(flags, policy); !sent) return fail(sent.error());
  return Reply{.data = change_of("policy", *name, "saved"), .text = "Applied policy " + *name};
}

Result<Reply> list_acl_policies(const Flags& flags) {
  return show_acl_list(fetch_policies(flags), policy_to_json);
}

Result<Reply> show_acl_policy(const Flags& flags) {
  DK_ASSIGN(const std::string name, acl_subject(flags, kPolicyName));
  DK_ASSIGN(const AclPolicy policy, fetch_policy(flags, name));
  std::string rules = policy.rules();
  std::erase(rules, '\r');
  return Reply{.data = policy_to_json(policy),
               .text = "Name: " + policy.name() + "\nRules:\n" + rules};
}

Result<Reply> delete_acl_policy(const Flags& flags) {
  const auto name = acl_subject(flags, kPolicyName);
  if (!name) return fail(name.error());
  if (auto done = request_policy_deletion(flags, *name); !done) return fail(done.error());
  return Reply{.data = change_of("policy", *name, "deleted"), .text = "Deleted policy " + *name};
}

Command acl_subcommand(std::string name, std::string summary, Operands operands,
                       std::span<const Option> options,
                       std::function<Result<Reply>(const Flags&)> run, Output output = {}) {
  Command command{std::move(name), std::move(summary), "", std::move(operands), options,
                  std::move(run),  std::move(output)};
  command.rules = {{"api-addr", FlagRule::Kind::Excludes, "rpc-addr"},
                   {"ttl", FlagRule::Kind::Excludes, "expires"}};
  command.target_flags = {"name", "accessor", "rules-file", "type"};
  for (const Option& option : options) {
    const std::string flag(option.name);
    if (flag == "name" || flag == "rules-file" || flag == "type" || flag == "policy")
      command.short_flags[{'-', flag.front()}] = "--" + flag;
  }
  return command;
}

}  // namespace

Command acl_command() {
  Command bootstrap = acl_subcommand(
      "bootstrap", "Create the first management token", "", {},
      [](const Flags& flags) { return request_bootstrap(flags).transform(show_token); });
  bootstrap.description =
      "Creates the first management token and prints its secret. This works once. If you lose\n"
      "all management tokens, create the file acl-bootstrap-reset in a server's data directory\n"
      "and send the command to that server.";
  const auto name = [](const char* usage) {
    return Operands(usage, "the name is required").unless({"name"});
  };
  const Operands accessor = Operands("ACCESSOR", "the accessor is required").unless({"accessor"});
  Command policy{"policy", "Manage ACL policies", "", "", {}, nullptr, {}};
  policy.commands = {
      acl_subcommand("apply", "Create or replace a policy", name("[NAME]"), kPolicyApplyOptions,
                     apply_acl_policy),
      acl_subcommand("delete", "Delete a policy", name("NAME"), kPolicyDeleteOptions,
                     delete_acl_policy),
      acl_subcommand("info", "Show a policy", name("NAME"), kPolicyInfoOptions, show_acl_policy),
      acl_subcommand("list", "List policies", "", {}, list_acl_policies, list_of(kPolicyTable))};
  Command token{"token", "Manage ACL tokens", "", "", {}, nullptr, {}};
  token.commands = {
      acl_subcommand("create", "Create a token and print its secret", "", kTokenCreateOptions,
                     create_acl_token),
      acl_subcommand("delete", "Revoke a token", accessor, kTokenDeleteOptions, delete_acl_token),
      acl_subcommand("info", "Show a token", accessor, kTokenInfoOptions, show_acl_token),
      acl_subcommand("list", "List tokens", "", {}, list_acl_tokens, list_of(kTokenTable)),
      acl_subcommand("self", "Show the token in use", "", {}, [](const Flags& flags) {
        return fetch_token(flags, "").transform(show_token);
      })};
  Command group{"acl", "Manage ACL tokens and policies", "", "", {}, nullptr, {}};
  group.commands = {std::move(bootstrap), std::move(policy), std::move(token)};
  group.shared = kAclOptions;
  group.is_ours = true;
  return group;
}

}  // namespace dkron::cli
