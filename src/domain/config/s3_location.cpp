#include "domain/config/s3_location.h"

#include <algorithm>

namespace dkron::config {
namespace {

constexpr std::string_view kS3Scheme = "s3://";
// S3 allows 1,024 bytes, and dkron appends names.
constexpr std::size_t kS3KeyLimitBytes = 900;

}  // namespace

S3Location S3Location::child(const std::string& name) const {
  return {bucket, key + (key.empty() || key.ends_with('/') ? "" : "/") + name};
}

bool is_s3_url(std::string_view text) {
  return text.starts_with(kS3Scheme);
}

Result<S3Location> parse_s3_url(std::string_view text) {
  if (is_s3_url(text)) text.remove_prefix(kS3Scheme.size());
  const std::size_t slash = std::min(text.find('/'), text.size());
  S3Location location{std::string(text.substr(0, slash)),
                      std::string(text.substr(std::min(slash + 1, text.size())))};
  const std::string& bucket = location.bucket;
  if (bucket.size() < 3 || bucket.size() > 63 ||
      bucket.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-") != std::string::npos) {
    return invalid(
        "use s3://BUCKET/PATH, with a bucket name of 3 to 63 lowercase letters, digits, dots or "
        "hyphens");
  }
  if (location.key.size() > kS3KeyLimitBytes) return invalid("the S3 path exceeds 900 bytes");
  return location;
}

}  // namespace dkron::config
