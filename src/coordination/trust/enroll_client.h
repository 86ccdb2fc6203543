// A node's side of the enrollment protocol (docs/internals/credentials.md). Blocks; thread-safe.
#pragma once

#include <atomic>
#include <functional>
#include <string>
#include <vector>

#include "coordination/trust/credential_store.h"
#include "coordination/trust/join_token.h"

namespace dkron::trust {

// Tries each IP address that `address` stands for. A refusal is a response, not an error.
Result<store::EnrollResponse> call_server(const std::string& address, const Credentials& own,
                                          const store::EnrollRequest& request,
                                          const std::atomic<bool>* is_canceled,
                                          const JoinToken* token = nullptr);

store::EnrollRequest make_sync_request(const Credentials& own);

// Calls them all at once, until they have responded or `gives_up` returns true.
std::vector<Result<store::EnrollResponse>> call_servers(const std::vector<std::string>& addresses,
                                                        const Credentials& own,
                                                        const store::EnrollRequest& request,
                                                        const std::function<bool()>& gives_up);

// Pure. The response is not a refusal, unless it says that the node was removed.
void take_response(const store::EnrollResponse& response, Credentials* own);

// Adds or updates a known server, and drops those that were removed.
void remember_server(const store::ServerAddress& server, store::NodeCredentials* own);

// For a machine that has the credentials of one node, and is to become another.
inline constexpr const char* kNewIdentityAdvice =
    "A node cannot change its name or role. To make this machine a new node, stop dkron here, move "
    "its dkron.yml, credentials-dir and data-dir away, and join with a new token and a name of its "
    "own. If this machine is a copy of another, do not remove the old node from the cluster: that "
    "shuts down the original";

// Joins, or joins again with the same key, through the first of the token's servers that responds.
// It can be repeated after any interruption. Unavailable: try again. Conflict: the node was
// removed, and needs CredentialStore::forget() first.
Result<Credentials> join(const CredentialStore& store, const JoinToken& token,
                         const std::string& name, const std::atomic<bool>* is_canceled = nullptr);

}  // namespace dkron::trust
