// EpochGuard: applies the rule "the later recovery epoch always wins" on a server that runs Raft.
//
// It reports this server's standing, and ends the server's work when it learns of a later epoch.
// On the winning side it keeps the replicated list of fenced servers, which stays a warning until
// they have rejoined or an operator forgets them. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coordination/recover/left_behind.h"
#include "coordination/recover/online/epoch_watch.h"
#include "coordination/recover/online/transition.h"
#include "core/state/changes.h"
#include "lib/base/clock.h"
#include "storage/raft/node.h"
#include "storage/store/store.h"

namespace dkron::recover {

// Whether that recovery planned to reset the server, whose log is still as the plan saw it.
bool is_follower_of(const store::Recovery& recovery, const rpc::Standing& server);

class EpochGuard {
 public:
  static constexpr Duration kUnrecordedMemory = seconds(30);
  static constexpr std::size_t kUnrecordedLimit = 32;

  struct Services {
    TaskLoop& loop;
    const Clock& clock;
    Workers& workers;
    const raft::Node& raft;
    const store::Store& store;
    rpc::RecoveryClient& client;
    Path data_directory;
    std::string rpc_address;
    std::string gossip_address;
    // The current address of a server of the Raft configuration, and whether gossip sees it.
    std::function<std::string(const raft::Server&)> address_of;
    std::function<bool(const std::string& name)> is_alive;
    // Members that gossip has rejected. Their addresses may be newer than the recorded ones.
    std::function<std::vector<raft::Server>()> rejected_members;
    std::function<void(state::Write, state::OnWritten)> submit;
    std::function<void(Transition)> on_transition;
    std::function<void(Error)> on_fatal;
  };
  explicit EpochGuard(Services services);

  // Reads the recovery history, and makes a pending recovery final: its server leads by now.
  Result<void> open();
  // When this server can call others and respond to them.
  void start();

  void on_raft_change();
  void on_change(const state::StateReplaced& change);
  // The gossip tags of the member at this address claim a later recovery epoch.
  void on_later_epoch(const std::string& member, const std::string& rpc_address);
  // Another server has sent its standing; returns this server's.
  rpc::Standing on_standing(const rpc::Standing& other);

  rpc::Standing standing() const;
  // Whether this server has tried to reach the servers that it knows. It must not lead before.
  bool has_checked() const { return watch_.has_checked(); }
  bool is_checking_again() { return watch_.is_checking_again(); }
  void after_check(Task task) { watch_.after_check(std::move(task)); }
  std::vector<store::FencedServer> fenced_servers() const;
  // Of the servers that this server's recovery excluded, those that do not follow it.
  std::set<std::string> lost_servers() const;
  // Another server that has just reported a leader, if there is one.
  std::optional<rpc::Standing> recent_follower() const;
  // One sentence for each recovery that the state has been through, oldest first.
  std::vector<std::string> history() const;
  // Zero if the cluster was never recovered.
  Instant last_recovery() const;

 private:
  Result<void> read_history();
  std::vector<std::string> known_addresses() const;
  std::vector<std::string> addresses_to_probe() const;
  bool resets(const rpc::Standing& other) const;
  std::vector<store::FencedServer> recorded_servers() const;
  void report_unverified(const std::string& address, const Result<rpc::Standing>& response);
  void note_if_following(const rpc::Standing& other);
  void record_if_fenced(const rpc::Standing& other);
  void forget_if_replaced(const std::string& address, const Result<rpc::Standing>& response);
  void submit(const store::FencedServer& server, bool forget);

  Services services_;
  store::Recoveries recoveries_;
  EpochWatch watch_;
  std::vector<raft::Server> excluded_;         // By the recovery of this server.
  std::map<std::string, std::string> claims_;  // Members whose tags are being verified, by address.
  bool has_other_voters_ = false;
  std::optional<rpc::Standing> follower_;
  Duration follower_seen_at_{0};
  std::set<std::string> submitting_;  // Addresses of fenced servers whose record is being changed.
  // Fenced servers that the cluster refused to record, as it does below cluster version 3. They are
  // reported until kUnrecordedMemory after they were last seen. By address.
  struct Unrecorded {
    store::FencedServer server;
    Duration seen_at{0};
  };
  std::map<std::string, Unrecorded> unrecorded_;
};

}  // namespace dkron::recover
