// Signature version 4 of AWS: proves with a request that the sender has a secret key.
//
// As documented under "AWS Signature Version 4 for API requests".
// Pure functions, thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/time.h"
#include "lib/net/http/http.h"

namespace dkron::cloud {

struct AwsCredentials {
  std::string access_key_id;
  std::string secret_access_key;
  std::string session_token;  // Of temporary credentials; else "".
};

struct AwsRequest {
  std::string method;
  std::string host;      // As the Host header says it.
  std::string path;      // "/"
  net::Headers headers;  // All of them are signed; without Host.
  std::string body;
  std::string
      query{};  // Sorted by name, encoded with net::percent_encode(), and with "=" in each item.
};

// The same, but keeps slashes.
std::string encode_aws_path(std::string_view path);

// The headers of the request with X-Amz-Date, X-Amz-Security-Token and Authorization.
net::Headers sign_aws_request(const AwsRequest& request, const AwsCredentials& credentials,
                              const std::string& region, const std::string& service, Instant now);

}  // namespace dkron::cloud
