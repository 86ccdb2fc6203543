#include "extensions/discovery/aws.h"

#include "lib/base/clock.h"
#include "lib/base/try.h"
#include "lib/cloud/aws_credentials.h"
#include "lib/cloud/aws_signature.h"

namespace dkron::discovery {
namespace {

constexpr int kInstancesPerPage = 500;

// What one call asks for, page by page.
struct AwsListing {
  cloud::ApiUrl api;
  std::string region;
  cloud::AwsCredentials credentials;
  std::string parameters;  // Without the page.
  AwsAddressType type = AwsAddressType::PrivateV4;
};

Result<AwsAddressType> read_type(const cloud::CloudSession& session) {
  const std::string text = session.setting("addr_type");
  if (text.empty() || text == "private_v4") return AwsAddressType::PrivateV4;
  if (text == "public_v4") return AwsAddressType::PublicV4;
  if (text == "public_v6") return AwsAddressType::PublicV6;
  return session.failed(ErrorCode::InvalidArgument,
                        "addr_type must be private_v4, public_v4 or public_v6");
}

std::string filter(int number, const std::string& name, const std::string& value) {
  const std::string prefix = "&Filter." + std::to_string(number);
  return prefix + ".Name=" + net::encode_query(name) + prefix +
         ".Value.1=" + net::encode_query(value);
}

Result<cloud::ApiUrl> find_api(const cloud::CloudSession& session, const std::string& region) {
  std::string url = session.setting("endpoint", {"AWS_ENDPOINT_URL_EC2", "AWS_ENDPOINT_URL"});
  if (url.empty()) url = cloud::aws_service_url("ec2", region);
  auto api = cloud::split_api_url(url);
  if (!api) return session.failed(api.error().code, api.error().message);
  if (api->path.find_first_of("?#") == api->path.npos) return api;
  return session.failed(ErrorCode::InvalidArgument, "the API URL must not contain a query");
}

Result<AwsListing> make_aws_listing(cloud::CloudSession* session) {
  const std::string service = session->setting("service");
  const bool names_task =
      !session->setting("ecs_cluster").empty() || !session->setting("ecs_family").empty();
  if ((!service.empty() && service != "ec2") || names_task) {
    return session->failed(ErrorCode::InvalidArgument,
                           "only service=ec2 is supported; for ECS tasks, use a DNS name from ECS "
                           "service discovery, or provider=exec with `aws ecs describe-tasks`");
  }
  const std::string key = session->setting("tag_key");
  const std::string value = session->setting("tag_value");
  if (key.empty() || value.empty()) {
    return session->failed(ErrorCode::InvalidArgument, "tag_key and tag_value are required");
  }
  DK_ASSIGN(const auto type, read_type(*session));
  AwsListing listing;
  listing.type = type;
  auto region = cloud::find_aws_region(session);
  if (!region) return fail(std::move(region.error()));
  listing.region = std::move(*region);
  auto api = find_api(*session, listing.region);
  if (!api) return fail(std::move(api.error()));
  listing.api = std::move(*api);
  auto credentials = cloud::find_aws_credentials(session, listing.region);
  if (!credentials) return fail(std::move(credentials.error()));
  listing.credentials = std::move(*credentials);
  listing.parameters = "Action=DescribeInstances&Version=2016-11-15" +
                       filter(1, "tag:" + key, value) +
                       filter(2, "instance-state-name", "running") +
                       "&MaxResults=" + std::to_string(kInstancesPerPage);
  return listing;
}

Result<AddressPage> ask_aws_page(const cloud::CloudSession& session, const AwsListing& listing,
                                 const std::string& page, std::uint16_t port) {
  cloud::CloudRequest request{.what = "error describing instances",
                              .url = listing.api.origin + listing.api.path,
                              .method = "POST"};
  request.body = listing.parameters;
  if (!page.empty()) request.body += "&NextToken=" + net::encode_query(page);
  request.explain = &cloud::explain_aws_error;
  const cloud::AwsRequest to_sign{
      request.method,
      listing.api.host,
      listing.api.path,
      {{"Content-Type", "application/x-www-form-urlencoded; charset=utf-8"}},
      request.body};
  request.headers = cloud::sign_aws_request(to_sign, listing.credentials, listing.region, "ec2",
                                            system_clock().wall());
  DK_ASSIGN(const auto body, session.fetch(request));
  auto instances = parse_aws_instances(body, listing.type, port);
  if (!instances) return session.failed(instances.error().code, instances.error().message);
  return instances;
}

}  // namespace

Result<Addresses> aws_provider(const Query& query) {
  return find_aws_instances(query, &cloud::process_environment);
}

Result<Addresses> find_aws_instances(const Query& query, const cloud::Environment& environment) {
  cloud::CloudSession session("discover-aws", query, environment);
  DK_ASSIGN(const auto listing, make_aws_listing(&session));
  return collect_pages(session, [&](const std::string& page) {
    return ask_aws_page(session, listing, page, query.default_port);
  });
}

}  // namespace dkron::discovery
