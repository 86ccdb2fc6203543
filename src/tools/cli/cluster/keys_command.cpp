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
#include "tools/cli/output/columns.h"

namespace dkron::cli {
namespace {

constexpr char kKeysPath[] = "/v1/agent/keyring";
// A query among the members lasts seconds; large clusters take longer.
constexpr Duration kTimeout = minutes(2);

std::string number_of(const json::object& report, std::string_view name) {
  const json::value* value = report.if_contains(name);
  return value == nullptr ? "0" : json::serialize(*value);
}

constexpr Column kKeyColumns[] = {
    {"KEY", "key"}, {"MEMBERS", "members"}, {"PRIMARY ON", "primary"}};
constexpr Table kKeyTable{kOwnRows, kKeyColumns, "key"};

json::array key_rows(const json::object& report) {
  json::array rows;
  const json::object* keys = codec::find_object(&report, "keys");
  const json::object* primary = codec::find_object(&report, "primary_keys");
  if (keys == nullptr) return rows;
  for (const auto& [key, count] : *keys) {
    rows.push_back({{"key", key},
                    {"members", count},
                    {"primary", primary != nullptr ? number_of(*primary, key) : "0"}});
  }
  return rows;
}

std::string member_messages(const json::object& report) {
  const json::object* messages = codec::find_object(&report, "messages");
  std::string text;
  if (messages == nullptr) return text;
  for (const auto& [member, message] : *messages) {
    if (message.is_string())
      text.append(member).append(": ").append(message.get_string()).append("\n");
  }
  return text;
}

// What the members said; status 1 when one of them did not follow.
Result<Reply> show_report(const std::string& body, bool is_list) {
  const auto value = parse(body);
  if (!value) return fail(value.error());
  if (!value->is_object())
    return fail(ErrorCode::Corrupt, "the server's response is not a keyring report");
  const json::object& report = value->as_object();
  std::string text = member_messages(report);
  if (!is_list) {
    text += "Members: " + number_of(report, "members") +
            ", responses: " + number_of(report, "responses") +
            ", errors: " + number_of(report, "errors");
  }
  const bool is_whole = number_of(report, "errors") == "0" &&
                        number_of(report, "responses") == number_of(report, "members");
  return Reply{.body = body, .text = text, .status = is_whole ? 0 : 1, .rows = key_rows(report)};
}

Result<Reply> ask_keyring(const Flags& flags, const std::string& method, std::string body,
                          bool is_list) {
  const auto answer = client_of(flags).ask(method, kKeysPath, std::move(body), kTimeout);
  if (!answer) return fail(answer.error());
  const bool is_report =
      answer->status == 200 ||
      (answer->status == 500 &&
       codec::parse_object(answer->body).value_or(json::object()).contains("members"));
  if (!is_report) return ApiClient::failure(*answer);
  return show_report(answer->body, is_list);
}

Result<Reply> list_keys(const Flags& flags) {
  return ask_keyring(flags, "GET", {}, true);
}

std::function<Result<Reply>(const Flags&)> change(const std::string& method) {
  return [method](const Flags& flags) -> Result<Reply> {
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
  const Operands key("KEY", "expected exactly one Base64-encoded key");
  group.commands = {
      {"install", "Install a key on all members", "", key, kPlainOptions, change("POST"), {}},
      {"list", "List the keys and the number of members that have each one", "", "", kPlainOptions,
       list_keys, list_of(kKeyTable)},
      {"remove", "Remove a key from all members", "", key, kPlainOptions, change("DELETE"), {}},
      {"use",
       "Make an installed key the primary key, which encrypts messages",
       "",
       key,
       kPlainOptions,
       change("PUT"),
       {}},
  };
  return group;
}

}  // namespace dkron::cli
