// The address of an object or a prefix in an S3 bucket. Pure functions, thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/error.h"

namespace dkron::config {

struct S3Location {
  std::string bucket;
  std::string key;  // Without a leading slash. Empty for the bucket itself.

  std::string url() const { return "s3://" + bucket + "/" + key; }
  // The location of `name` if this one is taken as a directory.
  S3Location child(const std::string& name) const;
};

bool is_s3_url(std::string_view text);
// Reads s3://BUCKET/KEY. As in the AWS CLI, the key is not percent-encoded.
Result<S3Location> parse_s3_url(std::string_view text);

}  // namespace dkron::config
