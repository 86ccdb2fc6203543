// One call to a node over gRPC, from the command line: waits for the answer.
//
// Without --rpc-addr the node of this machine is asked; see default_addresses.h.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "coordination/rpc/client/client.h"
#include "tools/cli/command.h"
#include "tools/cli/credentials.h"

namespace dkron::cli {

// The environment (DKRON_RPC_ADDR ...) and the file of --config set them too.
inline constexpr std::array kCallOptions{
    config::Option{"rpc-addr", config::Type::String, "{{ GetPrivateIP }}:6868",
                   "RPC address of the node. Accepts address templates."},
    kCredentialOptions[0], kCredentialOptions[1], kCredentialOptions[2]};

// The certificates that the node of this machine has for its calls, as flags, environment and
// configuration file name them.
Result<rpc::Client::Options> node_call_options(const config::Flags& flags);

// Whether a flag, the environment or the file of --config sets rpc-addr.
bool has_rpc_address(const config::Flags& flags);

// Advice for the error about a peer ID that does not exist. Empty for any other error.
std::string_view unknown_peer_hint(ErrorDetail detail);

using StartCall = std::function<void(rpc::Client&, const std::string& address,
                                     std::function<void(const Error*)> done)>;
// The `method` of a command that Dkron 4 does not have: a failure is a plain error, not logged.
inline constexpr const char* kPlainErrors = nullptr;
// Blocks. Unless `method` is kPlainErrors, a failure is logged under that name and worded as
// Dkron 4 words it.
Result<void> make_call(const config::Flags& flags, const char* method, const StartCall& start);

template <class T, class Start>
Result<T> call_node(const config::Flags& flags, const char* method, Start start) {
  auto answer = std::make_shared<std::optional<Result<T>>>();
  auto called =
      make_call(flags, method, [&](rpc::Client& client, const std::string& to, auto done) {
        start(client, to, [answer, done](Result<T> result) {
          const bool failed = !result;
          *answer = std::move(result);
          done(failed ? &(*answer)->error() : nullptr);
        });
      });
  if (!called) return fail(called.error());
  return std::move(**answer);
}

}  // namespace dkron::cli
