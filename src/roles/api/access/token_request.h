// Reads the body of POST /v1/acl/tokens. Pure function.
#pragma once

#include <string_view>

#include "domain/auth/token.h"

namespace dkron::api {

// Without a type the token is a client token.
Result<auth::Token> read_token_request(std::string_view body, Instant now);

}  // namespace dkron::api
