// JSON without the white space between its tokens. A pure function, thread-safe.
#pragma once

#include <string>

#include "lib/codec/json.h"

namespace dkron::codec {

// Numbers, escapes and the order of keys stay as they were written.
std::string compact_json(const JsonValue& value);

}  // namespace dkron::codec
