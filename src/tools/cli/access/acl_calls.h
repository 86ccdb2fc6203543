// The requests of `dkron acl`. They use gRPC, or the REST API if --api-addr, DKRON_API_ADDR or a
// context is set and --rpc-addr is not. Blocking.
#pragma once

#include <string>
#include <vector>

#include "domain/config/flags.h"
#include "lib/base/error.h"
#include "types/v1/pro.pb.h"

namespace dkron::cli {

using AclToken = types::v1::Token;
using AclPolicy = types::v1::Policy;

// Only these two return a token with its secret.
Result<AclToken> request_bootstrap(const config::Flags& flags);
Result<AclToken> request_token(const config::Flags& flags, AclToken wanted);
// An empty accessor means the caller's own token.
Result<AclToken> fetch_token(const config::Flags& flags, const std::string& accessor);
Result<std::vector<AclToken>> fetch_tokens(const config::Flags& flags);
Result<void> request_token_deletion(const config::Flags& flags, const std::string& accessor);

Result<void> send_policy(const config::Flags& flags, const AclPolicy& policy);
Result<AclPolicy> fetch_policy(const config::Flags& flags, const std::string& name);
Result<std::vector<AclPolicy>> fetch_policies(const config::Flags& flags);
Result<void> request_policy_deletion(const config::Flags& flags, const std::string& name);

}  // namespace dkron::cli
