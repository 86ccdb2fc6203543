// The certificates and credentials with which a command calls the REST API or a node's RPC port.
//
// They come from the flags, the environment and the file of --config, in that order. No state.
#pragma once

#include <array>
#include <string>

#include "domain/config/flags.h"
#include "lib/base/error.h"

namespace dkron::cli {

// dispatch() gives these to every command that has --api-addr or --rpc-addr.
inline constexpr std::array kCredentialOptions{
    config::Option{"cert-file", config::Type::String, "", "Client certificate (PEM) for TLS"},
    config::Option{"key-file", config::Type::String, "",
                   "Private key (PEM) for the client certificate"},
    config::Option{"trusted-ca-file", config::Type::String, "",
                   "CA certificates (PEM) used to verify the node"},
    config::Option{"token", config::Type::String, "",
                   "Secret of an ACL token. Prefer the environment variable\n"
                   "DKRON_TOKEN, because other users can see a command line."}};

// Follows the error for a request that needs credentials, or whose credentials are wrong.
inline constexpr const char* kCredentialsAdvice =
    "Pass a valid token with --token or DKRON_TOKEN, set DKRON_USERNAME and DKRON_PASSWORD, or "
    "run `dkron login`";

struct ClientSettings {
  std::string certificate_file{};
  std::string key_file{};
  std::string trusted_file{};
  std::string token{};
  std::string username{};
  std::string password{};
  // The API has a certificate from another CA than that of `trusted_file`.
  bool has_public_api = false;
};
// Without `reads_file`, the file of --config or DKRON_CONFIG is ignored.
Result<ClientSettings> read_client_settings(const config::Flags& flags, bool reads_file = true);

// The value of the Authorization header for the server at `base_url`, which is empty for an RPC
// call. A token takes precedence over a password, and that over the token that `dkron login` has
// saved for the address. Empty if there are no credentials.
Result<std::string> find_authorization(const ClientSettings& settings, const std::string& base_url);

}  // namespace dkron::cli
