// The body of a request that names a gossip key. Pure function, thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/error.h"

namespace dkron::api {

// {"key": "<Base64>"}; Go's clients may write "Key". Whether it is a key is for gossip to say.
Result<std::string> read_gossip_key(std::string_view body);

}  // namespace dkron::api
