#include "lib/codec/compact_json.h"

namespace dkron::codec {

std::string compact_json(const JsonValue& value) {
  std::string json;
  bool is_in_string = false;
  bool is_escaped = false;
  for (const char c : value.raw()) {
    if (c == '"' && !is_escaped) is_in_string = !is_in_string;
    is_escaped = c == '\\' && !is_escaped;
    if (is_in_string || (c != ' ' && c != '\t' && c != '\r' && c != '\n')) json += c;
  }
  return json;
}

}  // namespace dkron::codec
