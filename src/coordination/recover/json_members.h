// Members of JSON objects that people may have touched: read with a reason when they are odd.
#pragma once

#include <boost/json.hpp>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "coordination/recover/inspect.h"
#include "lib/base/error.h"

namespace dkron::recover {

namespace json = boost::json;

// Reads one object member by member; the first odd one stands in error() and the rest is default.
class Members {
 public:
  explicit Members(const json::value& value);

  std::string text(std::string_view name);
  std::uint64_t number(std::string_view name);      // A JSON number.
  std::uint64_t big_number(std::string_view name);  // A decimal number in a string.
  bool flag(std::string_view name);
  const json::array& list(std::string_view name);
  const json::value& value(std::string_view name);
  // What an element of a list is missing.
  void take_error(const Members& element);

  Result<void> result() const;

 private:
  void complain(std::string_view name, std::string_view wanted);

  const json::object* object_;
  std::string error_;
};

Result<json::value> parse_json(std::string_view text);

json::value to_value(const std::vector<ToldEntry>& entries);
std::vector<ToldEntry> read_entries(Members* members, std::string_view name);
json::value to_value(const std::vector<raft::Server>& servers);
std::vector<raft::Server> read_servers(Members* members, std::string_view name);

}  // namespace dkron::recover
