#include "lib/cloud/aws_credentials.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <functional>

#include "lib/base/file.h"
#include "lib/base/text/go_text.h"
#include "lib/cloud/aws_web_identity.h"
#include "lib/cloud/lines.h"
#include "lib/codec/json_fields.h"
#include "lib/net/http/http_url.h"

namespace dkron::cloud {
namespace {

constexpr std::size_t kAwsFileLimit = std::size_t{256} * 1024;
constexpr const char* kContainerHost = "http://169.254.170.2";
constexpr const char* kAwsMetadataHost = "http://169.254.169.254";
constexpr const char* kRoles = "/latest/meta-data/iam/security-credentials/";

// Nothing when the source does not exist here.
using Found = Result<std::optional<AwsCredentials>>;

Found from_pair(const CloudSession& session, AwsCredentials credentials, const char* where) {
  if (credentials.access_key_id.empty() && credentials.secret_access_key.empty()) {
    return std::nullopt;
  }
  if (credentials.access_key_id.empty() || credentials.secret_access_key.empty()) {
    return session.failed(
        ErrorCode::InvalidArgument,
        std::string("either the access key ID or the secret access key is missing in ") + where);
  }
  return credentials;
}

Found from_keys(CloudSession* session) {
  return from_pair(*session,
                   {session->setting("access_key_id"), session->setting("secret_access_key"),
                    session->setting("session_token")},
                   "the provider settings");
}

Found from_environment(CloudSession* session) {
  return from_pair(
      *session,
      {session->setting("", {"AWS_ACCESS_KEY_ID"}), session->setting("", {"AWS_SECRET_ACCESS_KEY"}),
       session->setting("", {"AWS_SESSION_TOKEN"})},
      "the environment");
}

Found from_file(CloudSession* session) {
  const std::string profile = session->setting("", {"AWS_PROFILE"});
  std::string path = session->setting("", {"AWS_SHARED_CREDENTIALS_FILE"});
  const bool is_asked_for = !profile.empty() || !path.empty();
  if (path.empty()) path = session->setting("", {"HOME"}) + "/.aws/credentials";
  const auto text = read_file(path, kAwsFileLimit);
  if (!text) {
    if (!is_asked_for) return std::nullopt;
    return session->failed(text.error().code, "credentials file: " + text.error().message);
  }
  auto found = read_aws_profile(*text, profile.empty() ? "default" : profile);
  if (!found && !profile.empty()) {
    return session->failed(ErrorCode::NotFound,
                           "the profile " + go::quote(profile) + " has no access key in " + path);
  }
  return found;
}

Found from_answer(const CloudSession& session, const Result<std::string>& body) {
  if (!body) return fail(body.error());
  auto credentials = parse_aws_credentials(*body);
  if (!credentials) return session.failed(credentials.error().code, credentials.error().message);
  return std::move(*credentials);
}

Found from_container(CloudSession* session) {
  const auto url = aws_container_url(*session);
  if (!url) return fail(url.error());
  if (url->empty()) return std::nullopt;
  CloudRequest request{.what = "error getting the container's credentials", .url = *url};
  request.is_metadata = true;
  std::string token = session->setting("", {"AWS_CONTAINER_AUTHORIZATION_TOKEN"});
  const std::string file = session->setting("", {"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"});
  if (!file.empty()) {  // Counts more, since it is kept fresh.
    auto text = read_file(file, kAwsFileLimit);
    if (!text)
      return session->failed(text.error().code, request.what + ": " + text.error().message);
    token = go::trim_space(*text);
  }
  session->add_secret(token);
  // Whoever knows the path has the credentials.
  if (const auto parts = split_api_url(*url)) session->add_secret(parts->path.substr(1));
  if (!token.empty()) request.headers.emplace_back("Authorization", token);
  return from_answer(*session, session->fetch(request));
}

// What the instance tells of itself, to those only who can also send a PUT: a request that somebody
// makes another program send is mostly a GET.
Result<std::string> ask_instance(CloudSession* session, const std::string& path,
                                 const std::string& token) {
  std::string host = session->setting("", {"AWS_EC2_METADATA_SERVICE_ENDPOINT"});
  if (host.empty()) host = kAwsMetadataHost;
  while (host.ends_with('/')) host.pop_back();
  CloudRequest request{.what = "error querying instance metadata", .url = host + path};
  request.is_metadata = true;
  if (token.empty()) {
    request.method = "PUT";
    request.headers = {{"X-aws-ec2-metadata-token-ttl-seconds", "60"}};
  } else {
    request.headers = {{"X-aws-ec2-metadata-token", token}};
  }
  auto body = session->fetch(request);
  if (!body) return body;
  std::string text(go::trim_space(*body));
  if (text.empty()) return session->failed(ErrorCode::Corrupt, request.what + ": empty response");
  return text;
}

Result<std::string> begin_asking_instance(CloudSession* session) {
  if (session->setting("", {"AWS_EC2_METADATA_DISABLED"}) == "true") {
    return session->failed(ErrorCode::Unavailable, "AWS_EC2_METADATA_DISABLED is set");
  }
  auto token = ask_instance(session, "/latest/api/token", "");
  if (token) session->add_secret(*token);
  return token;
}

Found from_instance(CloudSession* session) {
  const auto token = begin_asking_instance(session);
  const auto roles = token ? ask_instance(session, kRoles, *token) : token;
  if (!roles) {
    return fail_with_hint(roles.error(),
                          "no credentials were found: configure an access key or an instance role");
  }
  const std::string role = net::encode_segment(roles->substr(0, roles->find('\n')));
  return from_answer(*session, ask_instance(session, kRoles + role, *token));
}

bool is_this_machine(const std::string& host) {
  static constexpr std::array<std::string_view, 5> kHosts = {"localhost", "::1", "169.254.170.2",
                                                             "169.254.170.23", "fd00:ec2::23"};
  in_addr address{};
  return std::find(kHosts.begin(), kHosts.end(), host) != kHosts.end() ||
         (host.starts_with("127.") && host.find('\0') == host.npos &&
          ::inet_pton(AF_INET, host.c_str(), &address) == 1);
}

}  // namespace

Result<AwsCredentials> find_aws_credentials(CloudSession* session, const std::string& region) {
  const std::function<Found(CloudSession*)> sources[] = {
      &from_keys,
      &from_environment,
      [&region](CloudSession* own) { return assume_web_identity(own, region); },
      &from_file,
      &from_container,
      &from_instance};
  for (const auto& source : sources) {
    auto found = source(session);
    if (!found) return fail(std::move(found.error()));
    if (!*found) continue;
    session->add_secret((*found)->secret_access_key);
    session->add_secret((*found)->session_token);
    return std::move(**found);
  }
  return session->failed(ErrorCode::NotFound, "no credentials");
}

Result<std::string> find_aws_region(CloudSession* session) {
  std::string region = session->setting("region", {"AWS_REGION", "AWS_DEFAULT_REGION"});
  if (region.empty()) {
    const auto token = begin_asking_instance(session);
    auto own = token ? ask_instance(session, "/latest/meta-data/placement/region", *token) : token;
    if (!own) {
      return fail_with_hint(own.error(), "region is required outside AWS");
    }
    region = std::move(*own);
  }
  // It becomes a part of a host's name.
  const bool is_name = std::all_of(region.begin(), region.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-';
  });
  if (is_name) return region;
  return session->failed(ErrorCode::InvalidArgument,
                         "invalid region " + go::quote(region.substr(0, 64)));
}

std::optional<AwsCredentials> read_aws_profile(std::string_view text, std::string_view profile) {
  AwsCredentials credentials;
  bool is_inside = false;
  while (!text.empty()) {
    const std::string_view line = take_line(&text);
    if (line.starts_with('[') && line.ends_with(']')) {
      is_inside = go::trim_space(line.substr(1, line.size() - 2)) == profile;
    }
    const std::size_t equal = line.find('=');
    if (!is_inside || equal == line.npos) continue;
    const std::string_view key = go::trim_space(line.substr(0, equal));
    const std::string_view value = go::trim_space(line.substr(equal + 1));
    if (key == "aws_access_key_id") credentials.access_key_id = value;
    if (key == "aws_secret_access_key") credentials.secret_access_key = value;
    if (key == "aws_session_token") credentials.session_token = value;
  }
  if (credentials.access_key_id.empty() || credentials.secret_access_key.empty()) {
    return std::nullopt;
  }
  return credentials;
}

Result<std::string> aws_container_url(const CloudSession& session) {
  const std::string path = session.setting("", {"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"});
  if (!path.empty()) return kContainerHost + path;
  std::string url = session.setting("", {"AWS_CONTAINER_CREDENTIALS_FULL_URI"});
  if (url.empty()) return url;
  const auto parts = split_api_url(url);
  if (!parts) return session.failed(parts.error().code, parts.error().message);
  if (parts->origin.starts_with("https:") || is_this_machine(net::url_host(url))) return url;
  return session.failed(
      ErrorCode::InvalidArgument,
      "AWS_CONTAINER_CREDENTIALS_FULL_URI must use https or point to this machine");
}

Result<AwsCredentials> parse_aws_credentials(std::string_view text) {
  const auto answer = codec::parse_object(text);
  const boost::json::object* root = answer ? &*answer : nullptr;
  AwsCredentials credentials{std::string(codec::find_text(root, "AccessKeyId")),
                             std::string(codec::find_text(root, "SecretAccessKey")),
                             std::string(codec::find_text(root, "Token"))};
  if (credentials.access_key_id.empty() || credentials.secret_access_key.empty()) {
    return fail(ErrorCode::Corrupt, "the response contains no credentials");
  }
  return credentials;
}

}  // namespace dkron::cloud
