#include "coordination/recover/json_members.h"

#include "lib/base/text/numbers.h"

namespace dkron::recover {

Members::Members(const json::value& value) : object_(value.if_object()) {
  if (object_ == nullptr) error_ = "expected a JSON object";
}

void Members::complain(std::string_view name, std::string_view wanted) {
  if (error_.empty()) error_ = std::string(name) + " must be " + std::string(wanted);
}

const json::value& Members::value(std::string_view name) {
  static const json::value kNull;
  const json::value* found = object_ == nullptr ? nullptr : object_->if_contains(name);
  return found == nullptr ? kNull : *found;
}

std::string Members::text(std::string_view name) {
  const json::string* text = value(name).if_string();
  if (text == nullptr) complain(name, "a string");
  return text == nullptr ? std::string() : std::string(*text);
}

std::uint64_t Members::number(std::string_view name) {
  const json::value& found = value(name);
  std::uint64_t number = 0;
  if (const auto* positive = found.if_uint64()) {
    number = *positive;
  } else if (const auto* whole = found.if_int64(); whole != nullptr && *whole >= 0) {
    number = static_cast<std::uint64_t>(*whole);
  } else {
    complain(name, "a number");
  }
  return number;
}

std::uint64_t Members::big_number(std::string_view name) {
  const std::string digits = text(name);
  const auto number = whole_number(digits);
  if (!number) complain(name, "a decimal number in a string");
  return number.value_or(0);
}

bool Members::flag(std::string_view name) {
  const bool* flag = value(name).if_bool();
  if (flag == nullptr) complain(name, "true or false");
  return flag != nullptr && *flag;
}

const json::array& Members::list(std::string_view name) {
  static const json::array kEmpty;
  const json::array* list = value(name).if_array();
  if (list == nullptr) complain(name, "a list");
  return list == nullptr ? kEmpty : *list;
}

void Members::take_error(const Members& element) {
  if (error_.empty()) error_ = element.error_;
}

Result<void> Members::result() const {
  if (error_.empty()) return {};
  return fail(ErrorCode::InvalidArgument, error_);
}

Result<json::value> parse_json(std::string_view text) {
  boost::system::error_code error;
  auto value = json::parse(text, error);
  if (error) return fail(ErrorCode::InvalidArgument, "invalid JSON: " + error.message());
  return value;
}

json::value to_value(const std::vector<ToldEntry>& entries) {
  json::array list;
  for (const ToldEntry& entry : entries) {
    json::array commands(entry.commands.begin(), entry.commands.end());
    list.push_back({{"index", entry.index},
                    {"term", entry.term},
                    {"commands", commands},
                    {"by_people", entry.is_by_people}});
  }
  return list;
}

std::vector<ToldEntry> read_entries(Members* members, std::string_view name) {
  std::vector<ToldEntry> entries;
  for (const json::value& value : members->list(name)) {
    Members entry(value);
    ToldEntry& told = entries.emplace_back();
    told.index = entry.number("index");
    told.term = entry.number("term");
    for (const json::value& command : entry.list("commands")) {
      if (const json::string* text = command.if_string()) told.commands.emplace_back(*text);
    }
    told.is_by_people = entry.flag("by_people");
    members->take_error(entry);
  }
  return entries;
}

json::value to_value(const std::vector<raft::Server>& servers) {
  json::array list;
  for (const raft::Server& server : servers) {
    list.push_back(
        {{"id", server.node_name}, {"address", server.address}, {"voter", server.is_voter}});
  }
  return list;
}

std::vector<raft::Server> read_servers(Members* members, std::string_view name) {
  std::vector<raft::Server> servers;
  for (const json::value& value : members->list(name)) {
    Members server(value);
    const std::string id = server.text("id");
    servers.push_back({raft::server_id(id), id, server.text("address"), server.flag("voter")});
    members->take_error(server);
  }
  return servers;
}

}  // namespace dkron::recover
