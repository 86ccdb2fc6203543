#include "lib/cloud/google_token.h"

#include <fmt/format.h>
#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/pem.h>

#include <algorithm>
#include <boost/json.hpp>
#include <filesystem>
#include <memory>

#include "lib/base/clock.h"
#include "lib/base/file.h"
#include "lib/base/text/base64.h"
#include "lib/base/text/go_text.h"
#include "lib/codec/json_fields.h"

namespace dkron::cloud {
namespace {

constexpr std::size_t kGoogleFileLimit = std::size_t{64} * 1024;
constexpr std::int64_t kAssertionSeconds = 600;
constexpr std::int64_t kGoogleLifetimeLimitSeconds = 43'200;
constexpr const char* kGoogleTokenUrl = "https://oauth2.googleapis.com/token";
constexpr const char* kGrant = "urn:ietf:params:oauth:grant-type:jwt-bearer";
constexpr const char* kGoogleMetadataHost = "169.254.169.254";

// A key with a passphrase is an error; nobody is asked for it on the terminal.
int no_passphrase(char*, int, int, void*) noexcept {
  return -1;
}

Result<std::string> sign_rs256(const std::string& private_key, const std::string& text) {
  const std::unique_ptr<BIO, decltype(&BIO_free_all)> source(
      BIO_new_mem_buf(private_key.data(), static_cast<int>(private_key.size())), &BIO_free_all);
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      PEM_read_bio_PrivateKey(source.get(), nullptr, &no_passphrase, nullptr), &EVP_PKEY_free);
  if (!key || EVP_PKEY_get_base_id(key.get()) != EVP_PKEY_RSA) {
    return fail(ErrorCode::InvalidArgument, "private_key is not a PEM-encoded RSA key");
  }
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(),
                                                                        &EVP_MD_CTX_free);
  const auto* bytes = reinterpret_cast<const unsigned char*>(text.data());
  std::string signature(static_cast<std::size_t>(EVP_PKEY_get_size(key.get())), '\0');
  std::size_t size = signature.size();
  if (EVP_DigestSignInit(context.get(), nullptr, EVP_sha256(), nullptr, key.get()) != 1 ||
      EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size,
                     bytes, text.size()) != 1) {
    return fail(ErrorCode::InvalidArgument, "cannot sign with private_key");
  }
  signature.resize(size);
  return signature;
}

Result<GoogleAccess> read_token(CloudSession* session, const std::string& what,
                                const Result<std::string>& body) {
  if (!body) return fail(body.error());
  const auto answer = codec::parse_object(*body);
  GoogleAccess access{std::string(codec::find_text(answer ? &*answer : nullptr, "access_token")),
                      ""};
  if (!answer || access.token.empty())
    return session->failed(ErrorCode::Corrupt, what + ": the response contains no token");
  session->add_secret(access.token);
  if (const auto* left = answer->if_contains("expires_in"); left != nullptr && left->is_int64())
    access.lifetime =
        seconds(std::clamp<std::int64_t>(left->get_int64(), 0, kGoogleLifetimeLimitSeconds));
  return access;
}

Result<GoogleAccess> exchange_grant(CloudSession* session, std::string_view url, std::string form) {
  CloudRequest request{.what = "error getting a token", .url = std::string(url)};
  request.method = "POST";
  request.headers = {{"Content-Type", "application/x-www-form-urlencoded"}};
  request.body = std::move(form);
  return read_token(session, request.what, session->fetch(request));
}

Result<GoogleAccess> token_of_user(CloudSession* session, const std::string& path,
                                   const boost::json::object& user) {
  session->add_secret(std::string(codec::find_text(&user, "client_secret")));
  session->add_secret(std::string(codec::find_text(&user, "refresh_token")));
  std::string form = "grant_type=refresh_token";
  for (const char* name : {"client_id", "client_secret", "refresh_token"}) {
    const std::string_view value = codec::find_text(&user, name);
    if (value.empty())
      return session->failed(ErrorCode::Corrupt, fmt::format("{}: {} is missing", path, name));
    form.append("&").append(name).append("=").append(net::encode_query(value));
  }
  const std::string_view url = codec::find_text(&user, "token_uri");
  auto access = exchange_grant(session, url.empty() ? kGoogleTokenUrl : url, std::move(form));
  if (access) access->quota_project = codec::find_text(&user, "quota_project_id");
  return access;
}

Result<GoogleAccess> token_from_file(CloudSession* session, const std::string& path,
                                     const GoogleNeeds& needs) {
  // A job can name the file, and reading a pipe could block its thread indefinitely.
  if (std::error_code ignored; std::filesystem::is_fifo(path, ignored) && needs.accepts_users)
    return session->failed(ErrorCode::InvalidArgument, "credentials: " + path + " is a pipe");
  const auto text = read_file(path, kGoogleFileLimit);
  if (!text) return session->failed(text.error().code, "credentials: " + text.error().message);
  if (const auto file = needs.accepts_users ? codec::parse_object(*text) : std::nullopt) {
    const std::string_view type = codec::find_text(&*file, "type");
    if (type == "authorized_user") return token_of_user(session, path, *file);
    if (type != "service_account") {
      return session->failed(
          ErrorCode::InvalidArgument,
          path + ": use credentials of the type service_account or authorized_user");
    }
  }
  const auto account = parse_service_account(*text);
  if (!account) return session->failed(account.error().code, path + ": " + account.error().message);
  session->add_secret(account->private_key);
  const auto assertion = make_google_assertion(*account, needs.scope, system_clock().wall());
  if (!assertion) {
    return session->failed(assertion.error().code, path + ": " + assertion.error().message);
  }
  session->add_secret(*assertion);
  auto access =
      exchange_grant(session, account->token_url,
                     "grant_type=" + net::encode_query(kGrant) + "&assertion=" + *assertion);
  if (access) access->project = account->project;
  return access;
}

// Empty if there is none.
std::string find_gcloud_file(const CloudSession& session) {
  Path directory = session.setting("", {"CLOUDSDK_CONFIG"});
  if (directory.empty()) {
    const Path home = session.setting("", {"HOME"});
    if (home.empty()) return "";
    directory = home / ".config/gcloud";
  }
  const Path file = directory / "application_default_credentials.json";
  std::error_code ignored;
  return std::filesystem::exists(file, ignored) ? file.string() : "";
}

Result<std::string> ask_google_machine(const CloudSession& session, const std::string& path,
                                       std::string_view hint) {
  std::string host = session.setting("", {"GCE_METADATA_HOST"});
  if (host.empty()) host = kGoogleMetadataHost;
  CloudRequest request{.what = "error querying instance metadata",
                       .url = "http://" + host + "/computeMetadata/v1/" + path};
  request.headers = {{"Metadata-Flavor", "Google"}};
  request.is_metadata = true;
  auto body = session.fetch(request);
  if (body) return body;
  return fail_with_hint(body.error(), std::string(hint));
}

Result<GoogleAccess> from_machine(CloudSession* session, const GoogleNeeds& needs) {
  auto access = read_token(
      session, "the machine's service account",
      ask_google_machine(*session, "instance/service-accounts/default/token", needs.hint));
  if (!access || !needs.needs_project) return access;
  const auto project = ask_google_machine(*session, "project/project-id", needs.hint);
  if (!project) return fail(project.error());
  access->project = go::trim_space(*project);
  return access;
}

}  // namespace

Result<GoogleAccess> find_google_access(CloudSession* session, const GoogleNeeds& needs) {
  std::string path = session->setting("credentials_file", {"GOOGLE_APPLICATION_CREDENTIALS"});
  if (path.empty() && needs.accepts_users) path = find_gcloud_file(*session);
  return path.empty() ? from_machine(session, needs) : token_from_file(session, path, needs);
}

Result<ServiceAccount> parse_service_account(std::string_view text) {
  const auto file = codec::parse_object(text);
  if (!file) return fail(ErrorCode::Corrupt, "not a JSON object");
  if (codec::find_text(&*file, "type") != "service_account") {
    return fail(ErrorCode::InvalidArgument, "not a service account key");
  }
  const auto field = [&file](const char* name) {
    return std::string(codec::find_text(&*file, name));
  };
  ServiceAccount account{field("client_email"), field("private_key_id"), field("private_key"),
                         field("token_uri"), field("project_id")};
  if (account.email.empty() || account.private_key.empty() || account.token_url.empty()) {
    return fail(ErrorCode::Corrupt, "client_email, private_key or token_uri is missing");
  }
  return account;
}

Result<std::string> make_google_assertion(const ServiceAccount& account, std::string_view scope,
                                          Instant now) {
  const boost::json::object header{{"alg", "RS256"}, {"typ", "JWT"}, {"kid", account.key_id}};
  const boost::json::object claims{{"iss", account.email},
                                   {"scope", scope},
                                   {"aud", account.token_url},
                                   {"iat", now.unix_seconds()},
                                   {"exp", now.unix_seconds() + kAssertionSeconds}};
  std::string text = encode_base64url(boost::json::serialize(header)) + "." +
                     encode_base64url(boost::json::serialize(claims));
  const auto signature = sign_rs256(account.private_key, text);
  if (!signature) return fail(signature.error());
  return text + "." + encode_base64url(*signature);
}

}  // namespace dkron::cloud
