// Keeps a JSON payload valid, whatever text the template inserts into its strings.
//
// Pure functions, thread-safe.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "extensions/notify/value.h"

namespace dkron::notify {

// Escapes the insertions that lie inside JSON strings. Escapes that the template wrote are kept,
// and those that only Go or JavaScript know (\x1b, \') become their JSON form. In a form with
// JSON in a field, as in payload={"text":"..."}, the insertions are then percent-encoded. Nullopt
// if the payload is neither such a form nor a JSON object or array.
std::optional<std::string> escape_json_payload(std::string_view rendered,
                                               const std::vector<Insertion>& insertions);

// Why a payload that looks like JSON, or like a form with JSON in a field, does not parse.
std::optional<std::string> find_json_payload_error(std::string_view payload);

}  // namespace dkron::notify
