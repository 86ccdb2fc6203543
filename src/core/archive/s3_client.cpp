#include "core/archive/s3_client.h"

#include <fmt/format.h>
#include <openssl/evp.h>
#include <openssl/md5.h>
#include <poll.h>

#include <pugixml.hpp>
#include <utility>

#include "lib/base/clock.h"
#include "lib/base/error_detail.h"
#include "lib/base/text/base64.h"
#include "lib/base/try.h"
#include "lib/cloud/aws_credentials.h"
#include "lib/cloud/aws_service.h"
#include "lib/net/http/http.h"

namespace dkron::archive {
namespace {

constexpr int kS3Tries = 5;
constexpr int kS3FirstBackoffMs = 100;
constexpr Duration kS3LoginLimit = seconds(15);
// The credentials of a role are replaced at least five minutes before they expire.
constexpr Duration kS3LoginLifetime = minutes(2);
constexpr Duration kS3ConnectLimit = seconds(10);
constexpr Duration kS3StallLimit = seconds(30);
constexpr Duration kS3RequestLimit = minutes(5);
constexpr Duration kS3DownloadLimit = minutes(60);
constexpr std::size_t kS3MessageLimitBytes = 300;

// Nothing if the response reports success. A multipart upload can fail after status 200.
std::optional<Error> find_s3_error(const net::FetchResult& response) {
  pugi::xml_document document;
  if (!document.load_buffer(response.body.data(), response.body.size())) document.reset();
  const pugi::xml_node error = document.child("Error");
  if (response.status / 100 == 2 && !error) return std::nullopt;
  const std::string_view code = error.child_value("Code");
  const bool is_temporary = response.status / 100 == 2 || response.status >= 500 ||
                            response.status == 429 || code == "RequestTimeout";
  const std::string text = error ? fmt::format("{}: {}", code, error.child_value("Message"))
                                 : fmt::format("status {}", response.status);
  return Error{is_temporary ? ErrorCode::Unavailable : ErrorCode::InvalidArgument,
               text.substr(0, kS3MessageLimitBytes),
               code == "NoSuchKey" ? ErrorDetail::NoSuchObject : ErrorDetail::None};
}

// A bucket with Object Lock refuses uploads without it. A system in FIPS mode has no MD5.
void add_content_md5(cloud::AwsRequest* request) {
  std::string digest(MD5_DIGEST_LENGTH, '\0');
  if (::EVP_Digest(request->body.data(), request->body.size(),
                   reinterpret_cast<unsigned char*>(digest.data()), nullptr, ::EVP_md5(),
                   nullptr) == 1)
    request->headers.emplace_back("Content-MD5", encode_base64(digest));
}

}  // namespace

Result<S3Client> S3Client::open(std::string bucket, const std::atomic<bool>* canceled) {
  const cloud::Query query{.parameters = {}, .deadline = system_clock().steady() + kS3LoginLimit};
  cloud::CloudSession session("cannot log in to S3", query, cloud::process_environment);
  S3Client client;
  client.bucket_ = std::move(bucket);
  client.canceled_ = canceled;
  client.endpoint_ = session.setting("", {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"});
  if (!client.endpoint_.empty() && !cloud::split_api_url(client.endpoint_))
    return invalid("AWS_ENDPOINT_URL_S3 or AWS_ENDPOINT_URL is not an http or https URL");
  client.region_ = session.setting("", {"AWS_REGION", "AWS_DEFAULT_REGION"});
  if (client.region_.empty()) client.region_ = "us-east-1";
  if (!cloud::is_aws_region(client.region_)) return invalid("AWS_REGION is not a region");
  auto credentials = cloud::find_aws_credentials(&session, client.region_);
  if (!credentials) return fail(std::move(credentials.error()));
  client.credentials_ = std::move(*credentials);
  return client;
}

Result<net::FetchResult> S3Client::send(const S3Request& request) {
  int backoff_ms = kS3FirstBackoffMs;
  for (int tries = 1;; ++tries, backoff_ms *= 2) {
    auto response = send_once(request);
    const std::optional<Error> error = response ? find_s3_error(*response) : response.error();
    // Google Cloud Storage responds so if the object is already gone, where S3 reports success.
    if (!error || (request.method == "DELETE" && error->detail == ErrorDetail::NoSuchObject))
      return response;
    // S3 names the bucket's region when it refuses a request that was signed for another one.
    const std::string region(response ? net::find_header(response->headers, "X-Amz-Bucket-Region")
                                      : "");
    const bool is_elsewhere = !region.empty() && region != region_ && cloud::is_aws_region(region);
    if (is_elsewhere) region_ = region;
    const bool is_final =
        error->code == ErrorCode::InvalidArgument || error->code == ErrorCode::Canceled;
    if (tries == kS3Tries || (is_final && !is_elsewhere)) return fail(*error);
    ::poll(nullptr, 0, backoff_ms);
  }
}

Result<net::FetchResult> S3Client::send_once(const S3Request& request) {
  // Amazon's certificate does not cover a bucket name with dots as a part of the host name.
  const bool is_in_host = endpoint_.empty() && !bucket_.contains('.');
  const auto api = cloud::split_api_url(
      endpoint_.empty() ? cloud::aws_service_url(is_in_host ? bucket_ + ".s3" : "s3", region_)
                        : endpoint_);
  if (!api) return fail(api.error());
  cloud::AwsRequest to_sign{request.method, api->host, api->path, request.headers, request.body};
  if (request.method == "PUT") add_content_md5(&to_sign);
  if (!to_sign.path.ends_with('/')) to_sign.path += '/';
  to_sign.path += cloud::encode_aws_path(is_in_host ? request.key : bucket_ + "/" + request.key);
  for (const auto& [name, value] : request.query) {
    to_sign.query.append(to_sign.query.empty() ? "" : "&")
        .append(name)
        .append("=")
        .append(net::percent_encode(value));
  }
  net::FetchOptions options;
  options.method = request.method;
  options.url = api->origin + to_sign.path + (to_sign.query.empty() ? "" : "?") + to_sign.query;
  options.headers =
      cloud::sign_aws_request(to_sign, credentials_, region_, "s3", system_clock().wall());
  options.headers.emplace_back("Accept-Encoding", "identity");
  options.body = std::move(to_sign.body);
  options.timeout = request.make_receiver ? kS3DownloadLimit : kS3RequestLimit;
  options.connect_timeout = kS3ConnectLimit;
  options.stall_timeout = kS3StallLimit;
  options.redirect_limit = 0;
  options.uses_proxy = true;
  options.hides_url = true;
  options.canceled = canceled_;
  if (request.make_receiver) options.on_body = request.make_receiver();
  return session_.fetch(options);
}

Result<void> S3Login::refresh(const std::string& bucket) {
  const Duration now = system_clock().steady();
  if (opened_at_ && now - *opened_at_ <= kS3LoginLifetime) return {};
  DK_ASSIGN(client_, S3Client::open(bucket, canceled_));
  opened_at_ = now;
  return {};
}

}  // namespace dkron::archive
