#include "discovery/aws_web_identity.h"

#include <pugixml.hpp>

#include "base/file.h"
#include "base/go_text.h"
#include "discovery/aws.h"

namespace dkron::discovery {
namespace {

constexpr std::size_t kWebTokenLimitBytes = std::size_t{64} * 1024;

std::optional<AwsCredentials> parse_assumed_role(std::string_view xml) {
  pugi::xml_document document;
  if (!document.load_buffer(xml.data(), xml.size())) return std::nullopt;
  const pugi::xml_node node = document.first_element_by_path(
      "AssumeRoleWithWebIdentityResponse/AssumeRoleWithWebIdentityResult/Credentials");
  const auto field = [&node](const char* name) {
    return std::string(go::trim_space(node.child_value(name)));
  };
  AwsCredentials credentials{field("AccessKeyId"), field("SecretAccessKey"), field("SessionToken")};
  if (credentials.access_key_id.empty() || credentials.secret_access_key.empty())
    return std::nullopt;
  return credentials;
}

}  // namespace

Result<std::optional<AwsCredentials>> assume_web_identity(CloudSession* session,
                                                          const std::string& region) {
  const std::string file = session->setting("", {"AWS_WEB_IDENTITY_TOKEN_FILE"});
  if (file.empty()) return std::nullopt;
  const std::string role = session->setting("", {"AWS_ROLE_ARN"});
  if (role.empty()) {
    return session->failed(ErrorCode::InvalidArgument,
                           "AWS_WEB_IDENTITY_TOKEN_FILE is set, so AWS_ROLE_ARN is required");
  }
  const auto text = read_file(file, kWebTokenLimitBytes);
  if (!text)
    return session->failed(text.error().code, "web identity token: " + text.error().message);
  const std::string token(go::trim_space(*text));
  if (token.empty())
    return session->failed(ErrorCode::InvalidArgument, "web identity token: " + file + " is empty");
  session->add_secret(token);

  const std::string url = session->setting("", {"AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"});
  const std::string name = session->setting("", {"AWS_ROLE_SESSION_NAME"});
  const CloudRequest request{
      .what = "error assuming the role " + role,
      .url = url.empty() ? aws_service_url("sts", region) : url,
      .method = "POST",
      .headers = {{"Content-Type", "application/x-www-form-urlencoded; charset=utf-8"}},
      .body =
          "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=" + net::encode_query(role) +
          "&RoleSessionName=" + net::encode_query(name.empty() ? "dkron" : name) +
          "&WebIdentityToken=" + net::encode_query(token),
      .explain = &explain_aws_error};
  const auto body = session->fetch(request);
  if (!body) return fail(body.error());
  auto credentials = parse_assumed_role(*body);
  if (credentials) return credentials;
  return session->failed(ErrorCode::Corrupt,
                         request.what + ": the response contains no credentials");
}

}  // namespace dkron::discovery
