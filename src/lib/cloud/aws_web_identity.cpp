#include "lib/cloud/aws_web_identity.h"

#include "lib/base/file.h"
#include "lib/base/text/go_text.h"
#include "lib/cloud/aws_role.h"
#include "lib/cloud/aws_service.h"

namespace dkron::cloud {
namespace {

constexpr std::size_t kWebTokenLimitBytes = std::size_t{64} * 1024;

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

  const std::string name = session->setting("", {"AWS_ROLE_SESSION_NAME"});
  const CloudRequest request{
      .what = "error assuming the role " + role,
      .url = sts_url(*session, region),
      .method = "POST",
      .headers = {{"Content-Type", "application/x-www-form-urlencoded; charset=utf-8"}},
      .body =
          "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=" + net::encode_query(role) +
          "&RoleSessionName=" + net::encode_query(name.empty() ? "dkron" : name) +
          "&WebIdentityToken=" + net::encode_query(token),
      .explain = &explain_aws_error};
  return fetch_assumed_role(session, request, "AssumeRoleWithWebIdentity");
}

}  // namespace dkron::cloud
