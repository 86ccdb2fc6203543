// EpochWatch: finds out whether the cluster has a later recovery epoch than this server.
//
// It exchanges standings with other servers, at once and then every second. Only a response to one
// of its own requests counts. A gossip tag or a request from another server is only a reason to
// ask, because its sender may be a recovery that is not final. After a long stall, it asks every
// known server again. It touches no socket or file, so the simulator runs it unchanged. Main loop's
// thread.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coordination/rpc/recovery_calls.h"
#include "lib/base/clock.h"
#include "lib/base/task_loop.h"

namespace dkron::recover {

// Whether `other` proves that the data of `own` is from an earlier recovery epoch.
bool is_superseded(const rpc::Standing& own, const rpc::Standing& other);

class EpochWatch {
 public:
  static constexpr Duration kInterval = seconds(1);
  static constexpr Duration kTimeout = seconds(2);
  // A server that did not run for this long may have been replaced by a recovery.
  static constexpr Duration kLongStall = seconds(5);
  // Further hints are dropped while this many requests are open. Their senders repeat them.
  static constexpr std::size_t kOpenProbesLimit = 64;

  struct Services {
    TaskLoop& loop;
    const Clock& clock;
    rpc::RecoveryClient& client;
    std::function<rpc::Standing()> standing;
    std::function<std::vector<std::string>()> addresses;  // For each round.
    std::function<void(const rpc::Standing&)> on_superseded;
    // Every other outcome of a request.
    std::function<void(const std::string& address, const Result<rpc::Standing>&)> on_response =
        [](const std::string&, const Result<rpc::Standing>&) {};
  };
  explicit EpochWatch(Services services);

  // `known` lists the servers that must be tried before this server may schedule.
  void start(std::function<std::vector<std::string>()> known);
  // The server at this address may have a later epoch.
  void on_hint(const std::string& address);
  // Another server has sent its standing.
  void on_request(const rpc::Standing& asker);

  // Whether the known servers and all hints have responded or timed out.
  bool has_checked() const { return known_ != nullptr && required_.empty(); }
  // Whether it is trying them again, after a long stall. A leader must propose nothing meanwhile.
  bool is_checking_again();
  // Runs the tasks in order when that has ended, unless this server turns out to be superseded.
  void after_check(Task task);

 private:
  void poll();
  void probe(const std::string& address);
  void on_probed(const std::string& address, const Result<rpc::Standing>& response);
  bool must_ask_again(const std::string& address, bool has_responded);

  // The check that follows a long stall.
  struct Recheck {
    Instant began;
    std::set<std::string> outdated;  // Addresses whose open request is from before the stall.
    std::map<std::string, int> failures;
    std::vector<Task> tasks;
  };

  const Services services_;
  std::function<std::vector<std::string>()> known_;  // Set by start().
  Instant awake_at_;  // By the wall clock, which also runs while the machine is suspended.
  std::optional<Recheck> recheck_;
  std::set<std::string> open_;      // Addresses that have not responded yet.
  std::set<std::string> required_;  // Those of them that has_checked() waits for.
  std::unique_ptr<Timer> timer_;
};

}  // namespace dkron::recover
