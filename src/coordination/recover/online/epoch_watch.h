// EpochWatch: finds out whether the cluster has a later recovery epoch than this server.
//
// It exchanges standings with other servers, at once and then every second. Only a response to one
// of its own requests counts. A gossip tag or a request from another server is only a reason to
// ask, because its sender may be a recovery that is not final. It touches no socket or file, so the
// simulator runs it unchanged. Main loop's thread.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "coordination/rpc/recovery_calls.h"
#include "lib/base/task_loop.h"

namespace dkron::recover {

// Whether `other` proves that the data of `own` is from an earlier recovery epoch.
bool is_superseded(const rpc::Standing& own, const rpc::Standing& other);

class EpochWatch {
 public:
  static constexpr Duration kInterval = seconds(1);
  static constexpr Duration kTimeout = seconds(2);
  // Further hints are dropped while this many requests are open. Their senders repeat them.
  static constexpr std::size_t kOpenProbesLimit = 64;

  struct Services {
    TaskLoop& loop;
    rpc::RecoveryClient& client;
    std::function<rpc::Standing()> standing;
    std::function<std::vector<std::string>()> addresses;  // For each round.
    std::function<void(const rpc::Standing&)> on_superseded;
    // Every other outcome of a request.
    std::function<void(const std::string& address, const Result<rpc::Standing>&)> on_response =
        [](const std::string&, const Result<rpc::Standing>&) {};
  };
  explicit EpochWatch(Services services);

  // `known` are the servers that must be tried before this server may schedule.
  void start(const std::vector<std::string>& known);
  // The server at this address may have a later epoch.
  void on_hint(const std::string& address);
  // Another server has sent its standing.
  void on_request(const rpc::Standing& asker);

  // Whether the known servers and all hints have responded or timed out.
  bool has_checked() const { return is_started_ && required_.empty(); }

 private:
  void poll();
  void probe(const std::string& address);

  const Services services_;
  bool is_started_ = false;
  std::set<std::string> open_;      // Addresses that have not responded yet.
  std::set<std::string> required_;  // Those of them that has_checked() waits for.
  std::unique_ptr<Timer> timer_;
};

}  // namespace dkron::recover
