// Signs requests by the Standard Webhooks specification, version 1.0.0. Pure and thread-safe.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lib/net/http/http_client.h"

namespace dkron::net {

inline constexpr std::string_view kSigningSecretPrefix = "whsec_";

// The keys of one to four secrets, separated by white space. The error never quotes a secret.
Result<std::vector<std::string>> parse_signing_secrets(std::string_view text);

// Adds webhook-id, webhook-timestamp and webhook-signature, with one signature for each key. Any of
// these headers that the request already has is kept, and signed as it is.
void sign_webhook(const std::vector<std::string>& keys, std::string_view id, Instant now,
                  FetchOptions* request);

// Adds the header unless there is one of that name. Returns the value that will be sent.
std::string add_default_header(Headers* headers, std::string_view name, std::string value);

// The raw digest.
std::string hmac_sha256(std::string_view key, std::string_view text);

}  // namespace dkron::net
