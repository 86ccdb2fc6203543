// PubSubTokens: the access tokens of the gcppubsub executor, by credentials file.
//
// A token is reused until a minute before it expires. Thread-safe. Runs that start at the same time
// may each request one, so that none waits for another's request.
#pragma once

#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "lib/cloud/google_token.h"

namespace dkron::executor {

// An empty `file` stands for the node's default credentials.
class PubSubTokens {
 public:
  std::optional<cloud::GoogleAccess> find(const std::string& file);
  // Requests a new token, which replaces the cached one. Blocks.
  Result<cloud::GoogleAccess> renew(const std::string& file, const std::string& error_prefix,
                                    Duration time_limit, cloud::WaitOut wait_out);

 private:
  struct Entry {
    cloud::GoogleAccess access;
    Duration renew_at;  // Steady time.
  };

  std::mutex mutex_;
  std::map<std::string, Entry> entries_;
};

}  // namespace dkron::executor
