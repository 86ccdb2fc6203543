#include "discovery/google_token.h"

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/pem.h>

#include <boost/json.hpp>
#include <memory>

#include "base/base64.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/go_text.h"
#include "discovery/json_fields.h"

namespace dkron::discovery {
namespace {

constexpr std::size_t kGoogleFileLimit = std::size_t{64} * 1024;
constexpr std::int64_t kAssertionSeconds = 600;
constexpr const char* kScope = "https://www.googleapis.com/auth/compute.readonly";
constexpr const char* kGrant = "urn:ietf:params:oauth:grant-type:jwt-bearer";
constexpr const char* kGoogleMetadataHost = "169.254.169.254";

// The alphabet for URLs, without padding.
std::string encode_base64_url(std::string_view bytes) {
  std::string text = encode_base64(bytes);
  while (text.ends_with('=')) text.pop_back();
  for (char& c : text) c = c == '+' ? '-' : c == '/' ? '_' : c;
  return text;
}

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

Result<std::string> read_token(CloudSession* session, const std::string& what,
                               const Result<std::string>& body) {
  if (!body) return fail(body.error());
  const auto answer = parse_object(*body);
  std::string token(find_text(answer ? &*answer : nullptr, "access_token"));
  if (token.empty())
    return session->failed(ErrorCode::Corrupt, what + ": the response contains no token");
  session->add_secret(token);
  return token;
}

Result<GoogleAccess> token_from_file(CloudSession* session, const std::string& path) {
  const auto text = read_file(path, kGoogleFileLimit);
  if (!text) return session->failed(text.error().code, "credentials: " + text.error().message);
  const auto account = parse_service_account(*text);
  if (!account) return session->failed(account.error().code, path + ": " + account.error().message);
  session->add_secret(account->private_key);
  const auto assertion = make_google_assertion(*account, system_clock().wall());
  if (!assertion) {
    return session->failed(assertion.error().code, path + ": " + assertion.error().message);
  }
  session->add_secret(*assertion);
  CloudRequest request{.what = "error getting a token", .url = account->token_url};
  request.method = "POST";
  request.headers = {{"Content-Type", "application/x-www-form-urlencoded"}};
  request.body = "grant_type=" + net::encode_query(kGrant) + "&assertion=" + *assertion;
  auto token = read_token(session, request.what, session->fetch(request));
  if (!token) return fail(std::move(token.error()));
  return GoogleAccess{std::move(*token), account->project};
}

Result<std::string> ask_google_machine(const CloudSession& session, const std::string& path) {
  std::string host = session.setting("", {"GCE_METADATA_HOST"});
  if (host.empty()) host = kGoogleMetadataHost;
  CloudRequest request{.what = "error querying instance metadata",
                       .url = "http://" + host + "/computeMetadata/v1/" + path};
  request.headers = {{"Metadata-Flavor", "Google"}};
  request.is_metadata = true;
  auto body = session.fetch(request);
  if (body) return body;
  return fail_with_hint(body.error(), "credentials_file is required outside Google Cloud");
}

Result<GoogleAccess> from_machine(CloudSession* session, bool needs_project) {
  auto token = read_token(session, "the machine's service account",
                          ask_google_machine(*session, "instance/service-accounts/default/token"));
  if (!token) return fail(std::move(token.error()));
  GoogleAccess access{std::move(*token), ""};
  if (!needs_project) return access;
  const auto project = ask_google_machine(*session, "project/project-id");
  if (!project) return fail(project.error());
  access.project = go::trim_space(*project);
  return access;
}

}  // namespace

Result<GoogleAccess> find_google_access(CloudSession* session, bool needs_project) {
  const std::string path = session->setting("credentials_file", {"GOOGLE_APPLICATION_CREDENTIALS"});
  return path.empty() ? from_machine(session, needs_project) : token_from_file(session, path);
}

Result<ServiceAccount> parse_service_account(std::string_view text) {
  const auto file = parse_object(text);
  if (!file) return fail(ErrorCode::Corrupt, "not a JSON object");
  if (find_text(&*file, "type") != "service_account") {
    return fail(ErrorCode::InvalidArgument, "not a service account key");
  }
  const auto field = [&file](const char* name) { return std::string(find_text(&*file, name)); };
  ServiceAccount account{field("client_email"), field("private_key_id"), field("private_key"),
                         field("token_uri"), field("project_id")};
  if (account.email.empty() || account.private_key.empty() || account.token_url.empty()) {
    return fail(ErrorCode::Corrupt, "client_email, private_key or token_uri is missing");
  }
  return account;
}

Result<std::string> make_google_assertion(const ServiceAccount& account, Instant now) {
  const boost::json::object header{{"alg", "RS256"}, {"typ", "JWT"}, {"kid", account.key_id}};
  const boost::json::object claims{{"iss", account.email},
                                   {"scope", kScope},
                                   {"aud", account.token_url},
                                   {"iat", now.unix_seconds()},
                                   {"exp", now.unix_seconds() + kAssertionSeconds}};
  std::string text = encode_base64_url(boost::json::serialize(header)) + "." +
                     encode_base64_url(boost::json::serialize(claims));
  const auto signature = sign_rs256(account.private_key, text);
  if (!signature) return fail(signature.error());
  return text + "." + encode_base64_url(*signature);
}

}  // namespace dkron::discovery
