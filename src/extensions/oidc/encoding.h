// The encodings that OpenID Connect uses. Pure functions, thread-safe.
#pragma once

#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "lib/base/text/base64.h"
#include "lib/codec/json_fields.h"

namespace dkron::oidc {

// The URL-safe alphabet, without padding.
using dkron::encode_base64url;
std::optional<std::string> decode_base64url(std::string_view text);

using codec::parse_object;
using codec::string_of;
// Shortens and quotes text from outside, for an error message.
std::string quote_briefly(std::string_view text);

}  // namespace dkron::oidc
