// S3Client: signed and retried requests to one bucket of Amazon S3 or a compatible store.
//
// Credentials, region and endpoint come from the environment, as for the AWS CLI. Blocking; for one
// thread.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "lib/cloud/aws_signature.h"
#include "lib/net/http/http_session.h"

namespace dkron::archive {

struct S3Request {
  std::string method;
  std::string key;
  std::map<std::string, std::string> query{};
  std::string body{};
  // If set, it is called before each try, and returns what receives that try's response body.
  std::function<std::function<bool(std::string_view)>()> make_receiver{};
  net::Headers headers{};
};

class S3Client {
 public:
  // `canceled` may be null. Otherwise it must outlive the client.
  static Result<S3Client> open(std::string bucket, const std::atomic<bool>* canceled = nullptr);

  // Every request must be safe to repeat. Any status but 2xx is an error.
  Result<net::FetchResult> send(const S3Request& request);

 private:
  Result<net::FetchResult> send_once(const S3Request& request);

  std::string bucket_;
  std::string region_;
  std::string endpoint_;  // Empty: Amazon's.
  cloud::AwsCredentials credentials_;
  const std::atomic<bool>* canceled_ = nullptr;
  net::HttpSession session_;
};

// A client for long use, whose credentials are renewed in time.
class S3Login {
 public:
  explicit S3Login(const std::atomic<bool>* canceled) : canceled_(canceled) {}

  // To be called before each use of the client, always with the same bucket.
  Result<void> refresh(const std::string& bucket);
  S3Client& client() { return client_; }

 private:
  const std::atomic<bool>* canceled_;
  S3Client client_;
  std::optional<Duration> opened_at_;
};

}  // namespace dkron::archive
