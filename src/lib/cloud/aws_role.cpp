#include "lib/cloud/aws_role.h"

#include <pugixml.hpp>

#include "lib/base/clock.h"
#include "lib/base/text/go_text.h"
#include "lib/cloud/aws_service.h"

namespace dkron::cloud {

Result<AwsCredentials> assume_aws_role(CloudSession* session, const AwsCredentials& own,
                                       const std::string& region, const std::string& role_arn) {
  const auto api = split_api_url(sts_url(*session, region));
  if (!api) return session->failed(api.error().code, api.error().message);
  CloudRequest request{
      .what = "error assuming the role " + role_arn,
      .url = api->origin + api->path,
      .method = "POST",
      .body = "Action=AssumeRole&Version=2011-06-15&RoleSessionName=dkron&RoleArn=" +
              net::encode_query(role_arn),
      .explain = &explain_aws_error};
  const AwsRequest to_sign{request.method,
                           api->host,
                           api->path,
                           {{"Content-Type", "application/x-www-form-urlencoded; charset=utf-8"}},
                           request.body};
  request.headers = sign_aws_request(to_sign, own, region, "sts", system_clock().wall());
  return fetch_assumed_role(session, request, "AssumeRole");
}

std::string sts_url(const CloudSession& session, const std::string& region) {
  const std::string url = session.setting("", {"AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"});
  return url.empty() ? aws_service_url("sts", region) : url;
}

Result<AwsCredentials> fetch_assumed_role(CloudSession* session, const CloudRequest& request,
                                          const std::string& action) {
  const auto body = session->fetch(request);
  if (!body) return fail(body.error());
  pugi::xml_document document;
  if (!document.load_buffer(body->data(), body->size())) document.reset();
  const std::string path = action + "Response/" + action + "Result/Credentials";
  const pugi::xml_node node = document.first_element_by_path(path.c_str());
  const auto field = [&node](const char* name) {
    return std::string(go::trim_space(node.child_value(name)));
  };
  AwsCredentials credentials{field("AccessKeyId"), field("SecretAccessKey"), field("SessionToken")};
  if (!credentials.access_key_id.empty() && !credentials.secret_access_key.empty())
    return credentials;
  return session->failed(ErrorCode::Corrupt,
                         request.what + ": the response contains no credentials");
}

}  // namespace dkron::cloud
