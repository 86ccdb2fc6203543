#include "domain/config/sections/read_credentials.h"

#include "lib/base/try.h"

namespace dkron::config {
namespace {

Result<void> read_tls(const Settings& settings, Config* config) {
  const auto text = [&](std::string_view name) { return settings.at(name).back(); };
  const auto flag = [&](std::string_view name) { return read_bool(settings.at(name).back()); };
  if (flag("auto-tls"))
    return invalid(
        "config: 'auto-tls' is not supported: set cert-file, key-file and trusted-ca-file instead");
  Tls& tls = config->tls;
  tls.certificate = text("cert-file");
  tls.key = text("key-file");
  tls.trusted = text("trusted-ca-file");
  tls.revoked = text("client-crl-file");
  tls.verify_clients = flag("client-cert-auth");
  tls.for_http = !flag("disable-http-tls");
  if (ManagedCredentials& managed = config->credentials; managed.is_on()) {
    managed.manual = tls;
    tls.certificate = managed.directory / ManagedCredentials::kCertificateFile;
    tls.key = managed.directory / ManagedCredentials::kKeyFile;
    tls.trusted = managed.directory / ManagedCredentials::kTrustedFile;
    tls.revoked = managed.directory / ManagedCredentials::kRevokedFile;
    return {};
  }
  // A node is also a client of others, and never without checking whom it talks to.
  const bool some = tls.is_on() || !tls.key.empty() || !tls.trusted.empty();
  const bool all = tls.is_on() && !tls.key.empty() && !tls.trusted.empty();
  if (some && !all)
    return invalid("config: cert-file, key-file and trusted-ca-file must be set together");
  if (tls.verify_clients && !all)
    return invalid("config: client-cert-auth requires cert-file, key-file and trusted-ca-file");
  const bool sees_certificates =
      tls.verify_clients || (all && config->security.requires_authentication());
  if (!tls.revoked.empty() && !sees_certificates)
    return invalid("config: client-crl-file requires client-cert-auth");
  return {};
}

Result<void> read_managed_credentials(const Settings& settings, Config* config) {
  const auto text = [&](std::string_view name) { return settings.at(name).back(); };
  ManagedCredentials& managed = config->credentials;
  managed.join_token = text("join-token");
  managed.join_token_file = text("join-token-file");
  managed.preshared_tokens_file = text("preshared-join-tokens-file");
  managed.ca_key_file = text("ca-key-file");
  const bool has_lifetime = managed.lifetime != Duration(0);
  if (!has_managed_credentials(settings)) {
    if (!has_lifetime && managed.ca_key_file.empty() && managed.preshared_tokens_file.empty())
      return {};
    return invalid(
        "config: cert-lifetime, ca-key-file and preshared-join-tokens-file require "
        "credentials-dir");
  }
  managed.directory = text("credentials-dir");
  if (managed.directory.empty()) managed.directory = config->data_dir / "credentials";
  if (!managed.join_token.empty() && !managed.join_token_file.empty())
    return invalid("config: set only one of join-token and join-token-file");
  if (has_lifetime && (managed.lifetime < seconds(5) || managed.lifetime > hours(87'600)))
    return invalid("config: cert-lifetime must be between 5s and 87600h");
  return {};
}

}  // namespace

bool has_managed_credentials(const Settings& settings) {
  const auto is_set = [&](std::string_view name) { return !settings.at(name).back().empty(); };
  return is_set("credentials-dir") || is_set("join-token") || is_set("join-token-file");
}

Result<void> read_credentials(const Settings& settings, Config* config) {
  DK_TRY(read_managed_credentials(settings, config));
  DK_TRY(read_tls(settings, config));
  config->http_certificate = settings.at("http-cert-file").back();
  config->http_key = settings.at("http-key-file").back();
  if (config->http_certificate.empty() != config->http_key.empty())
    return invalid("config: http-cert-file and http-key-file must be set together");
  if (!config->http_certificate.empty() && !config->tls.for_http)
    return invalid("config: http-cert-file cannot be used with disable-http-tls");
  return {};
}

}  // namespace dkron::config
