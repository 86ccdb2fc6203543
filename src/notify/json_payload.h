// Keeps a JSON payload valid, whatever text the template inserts into its strings.
//
// Pure functions, thread-safe.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace dkron::notify {

// The output of one action within a rendered template.
struct Insertion {
  std::size_t offset = 0;
  std::size_t size = 0;
  bool is_escaped = false;  // See Value::is_escaped.
};

// Escapes the insertions that lie inside JSON strings. Escapes that the template wrote are kept,
// and those that only Go or JavaScript know (\x1b, \') become their JSON form. Nullopt if the
// payload is not a JSON object or array.
std::optional<std::string> escape_json_payload(std::string_view rendered,
                                               const std::vector<Insertion>& insertions);

}  // namespace dkron::notify
