// AwsApi: signed calls to AWS services that speak the JSON 1.1 protocol, with the node's
// credentials. Only the node's environment can change an endpoint, because the credentials are
// sent there. Blocking; for one thread.
#pragma once

#include <boost/json/object.hpp>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "extensions/executor/remote.h"
#include "lib/cloud/aws_signature.h"

namespace dkron::executor {

// Shared by the runs of an executor, so that polling does not repeat the lookup. Thread-safe.
class AwsIdentities {
 public:
  struct Identity {
    std::string region;
    cloud::AwsCredentials credentials;
  };
  struct Key {
    std::string region;    // Empty: the node's.
    std::string role_arn;  // Empty: the node's own credentials.
    friend auto operator<=>(const Key&, const Key&) = default;
  };

  Result<Identity> get(RemoteCall& call, const Key& key);
  void forget(const Key& key);

 private:
  std::mutex mutex_;
  std::map<Key, std::pair<Identity, Duration>> cache_;  // With the time at which it expires.
};

struct AwsCall {
  enum class Service { Ecs, Logs };

  Service service;
  std::string action;
  boost::json::object request;
  std::string region{};  // Empty: the identity's.
};

class AwsApi {
 public:
  AwsApi(std::shared_ptr<AwsIdentities> identities, AwsIdentities::Key key)
      : identities_(std::move(identities)), key_(std::move(key)) {}

  // Throttling is RateLimited, and an unreachable service is Unavailable. A request that may have
  // had an effect is OutcomeUnknown. Refused credentials are Forbidden, and a missing log stream is
  // NotFound. `backoff`, if given, learns how long the service asks to wait.
  Result<boost::json::object> send(RemoteCall& call, const AwsCall& aws,
                                   cloud::Backoff* backoff = nullptr);
  // Waits out throttling, and repeats the request a few times after another temporary error.
  Result<boost::json::object> send_with_retries(RemoteCall& call, const AwsCall& aws);

  Result<std::string> region(RemoteCall& call);

 private:
  std::shared_ptr<AwsIdentities> identities_;
  AwsIdentities::Key key_;
};

bool is_temporary_aws_error(const Error& error);

}  // namespace dkron::executor
