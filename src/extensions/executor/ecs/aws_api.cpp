#include "extensions/executor/ecs/aws_api.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <functional>

#include "lib/base/clock.h"
#include "lib/base/text/go_text.h"
#include "lib/base/try.h"
#include "lib/cloud/aws_credentials.h"
#include "lib/cloud/aws_role.h"
#include "lib/cloud/aws_service.h"
#include "lib/codec/json_fields.h"
#include "lib/net/http/http_client.h"
#include "lib/process/masker.h"

namespace dkron::executor {
namespace {

// AWS replaces the credentials of an instance at least five minutes before they expire.
constexpr Duration kAwsIdentityLifetime = seconds(240);
constexpr Duration kAwsLookupLimit = seconds(15);
constexpr Duration kAwsRequestLimit = seconds(30);
constexpr int kAwsTries = 6;
constexpr std::size_t kAwsMessageLimitBytes = 1024;

struct AwsService {
  const char* name;
  const char* target_prefix;
  const char* endpoint_variable;
};

AwsService describe_aws_service(AwsCall::Service service) {
  if (service == AwsCall::Service::Logs)
    return {"logs", "Logs_20140328.", "AWS_ENDPOINT_URL_CLOUDWATCH_LOGS"};
  return {"ecs", "AmazonEC2ContainerServiceV20141113.", "AWS_ENDPOINT_URL_ECS"};
}

Result<AwsIdentities::Identity> look_up_aws_identity(RemoteCall& call,
                                                     const AwsIdentities::Key& key) {
  const cloud::Query query{.parameters = {{"region", key.region}},
                           .deadline = system_clock().steady() + kAwsLookupLimit,
                           .wait_out = std::bind_front(&RemoteCall::wait_out, &call)};
  cloud::CloudSession session("cannot log in to AWS", query, cloud::process_environment);
  DK_ASSIGN(const auto region, cloud::find_aws_region(&session));
  auto credentials = cloud::find_aws_credentials(&session, region);
  if (credentials && !key.role_arn.empty())
    credentials = cloud::assume_aws_role(&session, *credentials, region, key.role_arn);
  if (!credentials) return fail(credentials.error());
  return AwsIdentities::Identity{region, std::move(*credentials)};
}

Result<net::FetchOptions> sign_aws_call(const AwsCall& aws,
                                        const AwsIdentities::Identity& identity) {
  const AwsService service = describe_aws_service(aws.service);
  const std::string& region = aws.region.empty() ? identity.region : aws.region;
  std::string url = cloud::process_environment(service.endpoint_variable);
  if (url.empty()) url = cloud::process_environment("AWS_ENDPOINT_URL");
  if (url.empty()) url = cloud::aws_service_url(service.name, region);
  DK_ASSIGN(const auto api, cloud::split_api_url(url));
  net::FetchOptions options;
  options.method = "POST";
  options.url = api.origin + api.path;
  options.body = boost::json::serialize(aws.request);
  options.headers =
      cloud::sign_aws_request({options.method,
                               api.host,
                               api.path,
                               {{"Content-Type", "application/x-amz-json-1.1"},
                                {"X-Amz-Target", service.target_prefix + aws.action}},
                               options.body},
                              identity.credentials, region, service.name, system_clock().wall());
  options.timeout = kAwsRequestLimit;
  options.redirect_limit = 0;
  options.uses_proxy = true;
  return options;
}

Error read_aws_refusal(const net::FetchResult& response) {
  const auto parsed = codec::parse_object(response.body);
  const boost::json::object* body = parsed ? &*parsed : nullptr;
  std::string_view type = codec::find_text(body, "__type");
  type.remove_prefix(type.rfind('#') + 1);
  std::string_view message = codec::find_text(body, "message");
  if (message.empty()) message = codec::find_text(body, "Message");
  Error error{ErrorCode::InvalidArgument,
              type.empty() ? fmt::format("status {} {}", response.status, go::quote(response.body))
                           : fmt::format("{}: {}", type, message)};
  const auto is_about = [type](std::string_view word) { return type.contains(word); };
  if (cloud::is_throttling(response.status, error.message)) {
    error.code = ErrorCode::RateLimited;
  } else if (response.status >= 500) {
    error.code = ErrorCode::OutcomeUnknown;
  } else if (response.status == 403 || is_about("AccessDenied") || is_about("Signature") ||
             is_about("UnrecognizedClient") || is_about("ExpiredToken")) {
    error.code = ErrorCode::Forbidden;
  } else if (is_about("ResourceNotFound")) {
    error.code = ErrorCode::NotFound;
  }
  return error;
}

}  // namespace

Result<AwsIdentities::Identity> AwsIdentities::get(RemoteCall& call, const Key& key) {
  {
    const std::lock_guard lock(mutex_);
    const Duration now = system_clock().steady();
    std::erase_if(cache_, [now](const auto& entry) { return entry.second.second <= now; });
    if (const auto found = cache_.find(key); found != cache_.end()) return found->second.first;
  }
  auto identity = look_up_aws_identity(call, key);
  if (!identity) return fail(ErrorCode::Unauthenticated, std::move(identity.error().message));
  const std::lock_guard lock(mutex_);
  cache_[key] = {*identity, system_clock().steady() + kAwsIdentityLifetime};
  return identity;
}

void AwsIdentities::forget(const Key& key) {
  const std::lock_guard lock(mutex_);
  cache_.erase(key);
}

Result<boost::json::object> AwsApi::send(RemoteCall& call, const AwsCall& aws,
                                         cloud::Backoff* backoff) {
  DK_ASSIGN(const auto identity, identities_->get(call, key_));
  DK_ASSIGN(auto options, sign_aws_call(aws, identity));
  bool was_sent = false;
  options.on_connected = [&was_sent] { was_sent = true; };
  options.canceled = &call.interrupted();
  const auto response = net::http_fetch(options);
  if (!response) {
    return fail(was_sent ? ErrorCode::OutcomeUnknown : ErrorCode::Unavailable,
                aws.action + " failed: " + response.error().message);
  }
  if (response->status == 200) {
    if (auto body = codec::parse_object(response->body)) return std::move(*body);
    return fail(ErrorCode::OutcomeUnknown,
                aws.action + " failed: the response is not a JSON object");
  }
  const Error error = read_aws_refusal(*response);
  if (backoff != nullptr) backoff->obey(response->headers);
  if (error.code == ErrorCode::Forbidden) identities_->forget(key_);
  // An error about the signature quotes the request, including the session token.
  const std::string text = process::mask_text(
      process::mask_patterns({identity.credentials.session_token}), error.message);
  return fail(error.code, aws.action + " failed: " + text.substr(0, kAwsMessageLimitBytes));
}

Result<boost::json::object> AwsApi::send_with_retries(RemoteCall& call, const AwsCall& aws) {
  bool may_have_had_effect = false;
  cloud::Backoff backoff;
  for (int failures = 0;;) {
    auto response = send(call, aws, &backoff);
    if (response) return response;
    const Error& error = response.error();
    if (error.code == ErrorCode::OutcomeUnknown) may_have_had_effect = true;
    if (error.code == ErrorCode::RateLimited
            ? call.wait_out(backoff, error)
            : is_temporary_aws_error(error) && ++failures < kAwsTries && call.pause(backoff.next()))
      continue;
    if (may_have_had_effect) response.error().code = ErrorCode::OutcomeUnknown;
    return response;
  }
}

Result<std::string> AwsApi::region(RemoteCall& call) {
  return identities_->get(call, key_).transform([](const auto& identity) {
    return identity.region;
  });
}

bool is_temporary_aws_error(const Error& error) {
  return error.code == ErrorCode::Unavailable || error.code == ErrorCode::OutcomeUnknown;
}

}  // namespace dkron::executor
