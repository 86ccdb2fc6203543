#include "lib/cloud/aws_signature.h"

#include <fmt/format.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <array>
#include <map>

#include "lib/base/assert.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/base/time_zone.h"
#include "lib/net/http/http.h"

namespace dkron::cloud {
namespace {

constexpr const char* kAlgorithm = "AWS4-HMAC-SHA256";

std::string to_hex(std::string_view bytes) {
  std::string text;
  for (const char c : bytes) text += fmt::format("{:02x}", static_cast<unsigned char>(c));
  return text;
}

std::string sha256_hex(std::string_view text) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  DK_ASSERT(EVP_Digest(text.data(), text.size(), digest.data(), &size, EVP_sha256(), nullptr) == 1);
  return to_hex({reinterpret_cast<const char*>(digest.data()), size});
}

std::string hmac(std::string_view key, std::string_view text) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  DK_ASSERT(::HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
                   reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest.data(),
                   &size) != nullptr);
  return {reinterpret_cast<const char*>(digest.data()), size};
}

// Without blanks around it, and with one where there were several.
std::string canonical_value(std::string_view value) {
  std::string text;
  for (const std::string_view word : go::fields(value)) {
    text.append(text.empty() ? "" : " ").append(word);
  }
  return text;
}

struct Signed {
  std::string names;  // "host;x-amz-date"
  std::string lines;  // "host:example.com\n..."
};

Signed canonical_headers(const AwsRequest& request, const net::Headers& headers) {
  std::map<std::string, std::string> sorted{{"host", canonical_value(request.host)}};
  for (const auto& [name, value] : headers) sorted[ascii_lower(name)] = canonical_value(value);
  Signed result;
  for (const auto& [name, value] : sorted) {
    result.names += (result.names.empty() ? "" : ";") + name;
    result.lines.append(name).append(":").append(value).append("\n");
  }
  return result;
}

}  // namespace

std::string encode_aws_path(std::string_view path) {
  std::string encoded;
  for (const char c : path) encoded += c == '/' ? "/" : net::percent_encode({&c, 1});
  return encoded;
}

net::Headers sign_aws_request(const AwsRequest& request, const AwsCredentials& credentials,
                              const std::string& region, const std::string& service, Instant now) {
  const Civil c = TimeZone::utc().to_civil(now).civil;
  const std::string day = fmt::format("{:04}{:02}{:02}", c.year, c.month, c.day);
  const std::string moment = fmt::format("{}T{:02}{:02}{:02}Z", day, c.hour, c.minute, c.second);
  net::Headers headers = request.headers;
  headers.emplace_back("X-Amz-Date", moment);
  if (!credentials.session_token.empty()) {
    headers.emplace_back("X-Amz-Security-Token", credentials.session_token);
  }
  const bool is_s3 = service == "s3";
  const std::string body_hash = sha256_hex(request.body);
  if (is_s3) headers.emplace_back("X-Amz-Content-Sha256", body_hash);
  const Signed names = canonical_headers(request, headers);
  // Every service but S3 expects the path to be encoded a second time.
  const std::string canonical = fmt::format("{}\n{}\n{}\n{}\n{}\n{}", request.method,
                                            is_s3 ? request.path : encode_aws_path(request.path),
                                            request.query, names.lines, names.names, body_hash);
  const std::string scope = day + "/" + region + "/" + service + "/aws4_request";
  const std::string to_sign =
      fmt::format("{}\n{}\n{}\n{}", kAlgorithm, moment, scope, sha256_hex(canonical));
  std::string key = "AWS4" + credentials.secret_access_key;
  for (const std::string& part : {day, region, service, std::string("aws4_request")}) {
    key = hmac(key, part);
  }
  headers.emplace_back(
      "Authorization",
      fmt::format("{} Credential={}/{}, SignedHeaders={}, Signature={}", kAlgorithm,
                  credentials.access_key_id, scope, names.names, to_hex(hmac(key, to_sign))));
  return headers;
}

}  // namespace dkron::cloud
