// The encodings that OpenID Connect uses. Pure functions, thread-safe.
#pragma once

#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <string_view>

namespace dkron::oidc {

// The URL-safe alphabet, without padding.
std::string encode_base64url(std::string_view bytes);
std::optional<std::string> decode_base64url(std::string_view text);

std::optional<boost::json::object> parse_object(std::string_view text);
// Empty unless the field is a string.
std::string string_of(const boost::json::object& object, std::string_view name);
// Shortens and quotes text from outside, for an error message.
std::string quote_briefly(std::string_view text);

}  // namespace dkron::oidc
