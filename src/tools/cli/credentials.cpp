#include "tools/cli/credentials.h"

#include <algorithm>

#include "lib/base/text/base64.h"
#include "lib/base/text/go_text.h"
#include "tools/cli/saved_token.h"
#include "tools/cli/settings.h"

namespace dkron::cli {
namespace {

constexpr std::array kClientSettings{kCredentialOptions[0],
                                     kCredentialOptions[1],
                                     kCredentialOptions[2],
                                     kCredentialOptions[3],
                                     config::Option{"http-cert-file", config::Type::String, "", ""},
                                     config::Option{"username", config::Type::String, "", ""},
                                     config::Option{"password", config::Type::String, "", ""}};

Result<std::string> bearer_authorization(std::string_view token) {
  if (std::ranges::all_of(token, [](char c) { return c > ' ' && c <= '~'; }))
    return "Bearer " + std::string(token);
  return invalid(
      "the token contains spaces or characters that are not printable ASCII; pass only its secret");
}

}  // namespace

Result<ClientSettings> read_client_settings(const config::Flags& flags, bool reads_file) {
  auto sources = process_settings();
  if (!sources) return fail(sources.error());
  sources->flags = flags;
  if (!reads_file) {
    sources->flags.given.erase("config");
    sources->environment.erase("DKRON_CONFIG");
  }
  const auto values = config::load_values(*sources, kClientSettings);
  if (!values) return fail(values.error());
  ClientSettings settings{values->at("cert-file"),       values->at("key-file"),
                          values->at("trusted-ca-file"), values->at("token"),
                          values->at("username"),        values->at("password")};
  if (const Path directory = credentials_directory(*sources); !directory.empty()) {
    using Names = config::ManagedCredentials;
    if (!flags.has("cert-file")) settings.certificate_file = directory / Names::kCertificateFile;
    if (!flags.has("key-file")) settings.key_file = directory / Names::kKeyFile;
    if (!flags.has("trusted-ca-file")) settings.trusted_file = directory / Names::kTrustedFile;
  }
  settings.has_public_api = !values->at("http-cert-file").empty() && !flags.has("trusted-ca-file");
  return settings;
}

Result<std::string> find_authorization(const ClientSettings& settings,
                                       const std::string& base_url) {
  if (const auto token = go::trim_space(settings.token); !token.empty())
    return bearer_authorization(token);
  if (settings.username.empty() != settings.password.empty())
    return invalid("the username and the password must be set together");
  if (!settings.username.empty())
    return "Basic " + encode_base64(settings.username + ":" + settings.password);
  const auto saved = find_saved_token(base_url);
  return !saved || saved->empty() ? saved : bearer_authorization(*saved);
}

}  // namespace dkron::cli
