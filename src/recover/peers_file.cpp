#include "recover/peers_file.h"

#include <algorithm>
#include <boost/json.hpp>
#include <set>

#include "base/ascii.h"
#include "base/go_json.h"
#include "raft/address.h"

namespace dkron::recover {
namespace {

namespace json = boost::json;

constexpr std::size_t kDepthLimit = 1'000;

struct Entry {
  std::string id;
  std::string address;
  bool non_voter = false;
};

std::string_view kind_word(const json::value& value) {
  switch (value.kind()) {
    case json::kind::object: return "object";
    case json::kind::array: return "array";
    case json::kind::string: return "string";
    case json::kind::bool_: return "bool";
    case json::kind::null: return "null";
    default: return "number";
  }
}

tl::unexpected<Error> wrong_type(const json::value& value, std::string_view into) {
  return fail(
      ErrorCode::InvalidArgument,
      "json: cannot unmarshal " + std::string(kind_word(value)) + " into Go " + std::string(into));
}

Result<void> take_text(const json::value& value, std::string_view field, std::string* to) {
  if (value.is_null()) return {};
  if (!value.is_string()) return wrong_type(value, field);
  *to = value.get_string();
  return {};
}

Result<void> take_member(std::string_view key, const json::value& value, Entry* entry) {
  const std::string name = ascii_lower(key);
  if (name == "id") {
    return take_text(value, "struct field configEntry.id of type raft.ServerID", &entry->id);
  }
  if (name == "address") {
    return take_text(value, "struct field configEntry.address of type raft.ServerAddress",
                     &entry->address);
  }
  if (name != "non_voter" || value.is_null()) return {};
  if (!value.is_bool()) {
    return wrong_type(value, "struct field configEntry.non_voter of type bool");
  }
  entry->non_voter = value.get_bool();
  return {};
}

Result<std::vector<Entry>> take_entries(const json::value& value) {
  std::vector<Entry> entries;
  if (value.is_null()) return entries;
  if (!value.is_array()) return wrong_type(value, "value of type []raft.configEntry");
  for (const json::value& element : value.get_array()) {
    Entry& entry = entries.emplace_back();
    if (element.is_null()) continue;
    if (!element.is_object()) return wrong_type(element, "value of type raft.configEntry");
    for (const auto& [key, member] : element.get_object()) {
      if (auto taken = take_member(key, member, &entry); !taken) return fail(taken.error());
    }
  }
  return entries;
}

// As Go prints the structures of the original's raft library.
std::string text_of(const Entry& entry) {
  return std::string("{") + (entry.non_voter ? "Nonvoter " : "Voter ") + entry.id + " " +
         entry.address + "}";
}

std::string text_of(const std::vector<Entry>& entries) {
  std::string text;
  for (const Entry& entry : entries) text += (text.empty() ? "" : " ") + text_of(entry);
  return "{[" + text + "]}";
}

Result<void> check_group(const std::vector<Entry>& entries) {
  const auto no = [](std::string text) {
    return fail(ErrorCode::InvalidArgument, std::move(text));
  };
  std::set<std::string> ids;
  std::set<std::string> addresses;
  for (const Entry& entry : entries) {
    if (entry.id.empty()) return no("empty ID in configuration: " + text_of(entries));
    if (entry.address.empty()) return no("empty address in configuration: " + text_of(entry));
    if (!ids.insert(entry.id).second) {
      return no("found duplicate ID in configuration: " + entry.id);
    }
    if (!addresses.insert(entry.address).second) {
      return no("found duplicate address in configuration: " + entry.address);
    }
  }
  if (std::all_of(entries.begin(), entries.end(), [](const Entry& e) { return e.non_voter; })) {
    return no("need at least one voter in configuration: " + text_of(entries));
  }
  return {};
}

}  // namespace

Result<std::vector<raft::Server>> parse_peers(std::string_view text) {
  std::size_t end = 0;
  if (auto error = go::json_error(text, &end)) {
    return fail(ErrorCode::InvalidArgument, std::move(*error));
  }
  json::parse_options options;
  options.max_depth = kDepthLimit;
  options.allow_invalid_utf8 = true;
  boost::system::error_code error;
  const json::value value = json::parse({text.data(), end}, error, {}, options);
  if (error) return fail(ErrorCode::InvalidArgument, error.message());
  auto entries = take_entries(value);
  if (!entries) return fail(entries.error());
  if (auto checked = check_group(*entries); !checked) return fail(checked.error());
  std::vector<raft::Server> servers;
  for (const Entry& entry : *entries) {
    servers.push_back({raft::server_id(entry.id), entry.id, entry.address, !entry.non_voter});
  }
  return servers;
}

Result<void> check_peers(const std::vector<raft::Server>& peers, const std::string& own_name,
                         const std::string& own_address, std::vector<std::string>* warnings) {
  const auto no = [](std::string text) {
    return fail(ErrorCode::InvalidArgument, std::move(text));
  };
  const raft::Server* own = nullptr;
  std::size_t voters = 0;
  for (const raft::Server& peer : peers) {
    if (!raft::find_host_port(peer.address)) {
      return no("invalid address \"" + peer.address + "\" for " + peer.node_name +
                ": use host:port with the RPC port (6868 by default)");
    }
    if (peer.node_name == own_name) own = &peer;
    if (peer.is_voter) ++voters;
  }
  if (own == nullptr) {
    return no("this server \"" + own_name +
              "\" is not in peers.json; it would never take part in elections");
  }
  if (!own->is_voter) {
    return no("this server \"" + own_name +
              "\" is listed as non_voter; its data would be replaced with that of a voter. Start "
              "it with an empty data directory instead");
  }
  if (!own_address.empty() && own->address != own_address) {
    const char* consequence =
        voters == 1 ? "using the advertised address"
                    : "the other servers look for it at the listed address. If the recovery does "
                      "not finish, correct peers.json on every server and restart them";
    warnings->push_back("This server is listed in peers.json at " + own->address +
                        " but advertises " + own_address + "; " + consequence);
  }
  if (voters % 2 == 0) {
    warnings->push_back("The " + std::to_string(voters) +
                        " voters in peers.json tolerate no more failures than " +
                        std::to_string(voters - 1) + "; use an odd number");
  }
  return {};
}

}  // namespace dkron::recover
