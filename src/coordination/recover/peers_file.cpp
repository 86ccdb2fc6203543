#include "coordination/recover/peers_file.h"

#include <algorithm>
#include <set>

#include "lib/base/text/ascii.h"
#include "lib/base/text/go_json.h"
#include "lib/base/text/go_text.h"
#include "lib/codec/json.h"
#include "lib/codec/source_text.h"
#include "storage/raft/transport/address.h"

namespace dkron::recover {
namespace {

using codec::JsonValue;
using codec::ValueKind;

struct Entry {
  std::string id;
  std::string address;
  bool non_voter = false;
};

std::unexpected<Error> wrong_type(std::string_view text, const JsonValue& value,
                                  std::string_view into) {
  return invalid("json: cannot unmarshal " + std::string(kind_name(value)) + " into Go " +
                 std::string(into) + " (" + position_in(text, value.offset_in(text)).to_string() +
                 ")");
}

Result<void> take_member(std::string_view text, const codec::JsonEntry& member, Entry* entry) {
  const std::string name = ascii_lower(member.key.text());
  const JsonValue& value = member.value;
  if (value.is(ValueKind::Null)) return {};
  if (name == "id") {
    if (!value.is(ValueKind::String))
      return wrong_type(text, value, "struct field configEntry.id of type raft.ServerID");
    entry->id = value.text();
  } else if (name == "address") {
    if (!value.is(ValueKind::String))
      return wrong_type(text, value, "struct field configEntry.address of type raft.ServerAddress");
    entry->address = go::trim_space(value.text());
  } else if (name == "non_voter") {
    if (!value.is(ValueKind::Boolean))
      return wrong_type(text, value, "struct field configEntry.non_voter of type bool");
    entry->non_voter = value.raw() == "true";
  }
  return {};
}

Result<std::vector<Entry>> take_entries(std::string_view text, const JsonValue& value) {
  std::vector<Entry> entries;
  if (value.is(ValueKind::Null)) return entries;
  if (!value.is(ValueKind::List))
    return wrong_type(text, value, "value of type []raft.configEntry");
  for (const auto& [key, element] : value) {
    Entry& entry = entries.emplace_back();
    if (element.is(ValueKind::Null)) continue;
    if (!element.is(ValueKind::Map))
      return wrong_type(text, element, "value of type raft.configEntry");
    for (const auto& member : element) {
      if (auto taken = take_member(text, member, &entry); !taken) return fail(taken.error());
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

Result<std::vector<raft::Server>> parse_peers(std::string_view bytes) {
  const auto source = codec::SourceText::decode(bytes);
  if (!source) return fail(source.error());
  const std::string_view text = source->view();
  std::size_t end = 0;
  const auto value = codec::read_json_value(text, &end);
  if (!value) {
    return invalid(go::json_error(text, &end).value_or("invalid JSON") + " (" +
                   value.error().message + ")");
  }
  if (!*value) return invalid("EOF");
  // A recovery cannot be undone, so it does not start from a part of the file.
  if (end < text.size()) {
    return codec::invalid_at(position_in(text, end),
                             "unexpected text after the list; put all servers in one list");
  }
  auto entries = take_entries(text, **value);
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
