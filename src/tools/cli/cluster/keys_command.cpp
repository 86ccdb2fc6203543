// `dkron keys`: the keys that gossip is encrypted with, on all members at once.
//
// A key is rotated in three steps, without an interruption: install the new one everywhere, use it
// everywhere, remove the old one. Served by a node of this machine only, since the answers hold
// keys.
#include <array>
#include <boost/json.hpp>

#include "lib/codec/json_fields.h"
#include "tools/cli/api_command.h"
#include "tools/cli/commands.h"
#include "tools/cli/table.h"

namespace dkron::cli {
namespace {

constexpr std::array kKeysOptions{kApiAddr, kFormat};
constexpr char kKeysPath[] = "/v1/agent/keyring";
// A query among the members lasts seconds; large clusters take longer.
constexpr Duration kTimeout = minutes(2);

std::string number_of(const json::object& report, std::string_view name) {
  const json::value* value = report.if_contains(name);
  return value == nullptr ? "0" : json::serialize(*value);
}

std::string key_table(const json::object& report) {
  std::vector<std::vector<std::string>> rows;
  const json::value* keys = report.if_contains("keys");
  const json::value* primary = report.if_contains("primary_keys");
  if (keys != nullptr && keys->is_object()) {
    for (const auto& [key, count] : keys->as_object()) {
      const bool has_primary = primary != nullptr && primary->is_object();
      rows.push_back({std::string(key), json::serialize(count),
                      has_primary ? number_of(primary->as_object(), key) : "0"});
    }
  }
  return format_table({"KEY", "MEMBERS", "PRIMARY ON"}, rows);
}

void print_messages(const json::object& report) {
  const json::value* messages = report.if_contains("messages");
  if (messages == nullptr || !messages->is_object()) return;
  for (const auto& [member, message] : messages->as_object()) {
    if (message.is_string()) {
      print_line(std::string(member) + ": " + std::string(message.as_string()));
    }
  }
}

// Prints what the members said; status 1 when one of them did not follow.
Result<int> show_report(const Flags& flags, const std::string& body, bool as_json, bool is_list) {
  const auto value = parse(body);
  if (!value) return fail(value.error());
  if (!value->is_object())
    return fail(ErrorCode::Corrupt, "the server's response is not a keyring report");
  const json::object& report = value->as_object();
  if (as_json) {
    print_line(formatted(flags, body));
  } else {
    if (is_list) print(key_table(report));
    print_messages(report);
    if (!is_list) {
      print_line("Members: " + number_of(report, "members") + ", responses: " +
                 number_of(report, "responses") + ", errors: " + number_of(report, "errors"));
    }
  }
  const bool is_whole = number_of(report, "errors") == "0" &&
                        number_of(report, "responses") == number_of(report, "members");
  return is_whole ? 0 : 1;
}

Result<int> ask_keyring(const Flags& flags, const std::string& method, std::string body,
                        bool is_list) {
  const auto as_json = wants_json(flags, kKeysOptions);
  if (!as_json) return fail(as_json.error());
  const auto answer = client_of(flags).ask(method, kKeysPath, std::move(body), kTimeout);
  if (!answer) return fail(answer.error());
  const bool is_report =
      answer->status == 200 ||
      (answer->status == 500 &&
       codec::parse_object(answer->body).value_or(json::object()).contains("members"));
  if (!is_report) return ApiClient::failure(*answer);
  return show_report(flags, answer->body, *as_json, is_list);
}

Result<int> list_keys(const Flags& flags) {
  return ask_keyring(flags, "GET", {}, true);
}

std::function<Result<int>(const Flags&)> change(const std::string& method) {
  return [method](const Flags& flags) -> Result<int> {
    if (flags.positional.size() != 1) return usage_error("expected exactly one Base64-encoded key");
    const json::object body{{"key", flags.positional.front()}};
    return ask_keyring(flags, method, json::serialize(body), false);
  };
}

}  // namespace

Command keys_command() {
  Command group;
  group.name = "keys";
  group.is_ours = true;
  group.summary = "Manage gossip encryption keys";
  group.description =
      "Lists and changes the gossip encryption keys on all members. To rotate a key, install\n"
      "the new key, use it, and then remove the old key. Run these commands on a server: it\n"
      "accepts them only over loopback.";
  group.commands = {
      {"install", "Install a key on all members", "", "KEY", kKeysOptions, change("POST"), {}},
      {"list",
       "List the keys and the number of members that have each one",
       "",
       "",
       kKeysOptions,
       list_keys,
       {}},
      {"remove", "Remove a key from all members", "", "KEY", kKeysOptions, change("DELETE"), {}},
      {"use",
       "Make an installed key the primary key, which encrypts messages",
       "",
       "KEY",
       kKeysOptions,
       change("PUT"),
       {}},
  };
  return group;
}

}  // namespace dkron::cli
