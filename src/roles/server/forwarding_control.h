// ForwardingControl: what clients ask of the cluster, at whatever server they ask: done here when
// this server leads, else by the leader (implements state::Control).
//
// A request that comes while leadership changes waits for the next leader, at most
// kFailOverLimit; when nothing was done it is given to that one. So is one whose leader does not
// lead any more and has not answered: it has an id, by which the state knows it again, or does no
// harm twice. Runs are not canceled twice, since new ones may have begun. Unavailable says that
// nothing was done.
//
// A request that waits for the end of a run asks the leader only to start it, and then waits on
// this server's copy of the log, so it survives any number of failovers. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "coordination/rpc/client/client.h"
#include "core/state/control.h"
#include "lib/base/clock.h"
#include "lib/base/task_loop.h"
#include "roles/server/applied_log.h"

namespace dkron::server {

class ForwardingControl final : public state::Control {
 public:
  static constexpr Duration kFailOverLimit = seconds(5);
  static constexpr Duration kAgainPause = milliseconds(50);
  // A request is sent again for so long: the state remembers the ids of the newest ones only.
  static constexpr Duration kResendLimit = seconds(10);
  // What was done is seen here, too, when it is answered; unless this server is so far behind.
  static constexpr Duration kCatchUpLimit = seconds(1);
  // How long this server may take to apply the start of a run that a request waits for.
  static constexpr Duration kRunCatchUpLimit = seconds(30);
  // How often it is looked whether the leader that was asked still leads.
  static constexpr Duration kWatchPause = milliseconds(200);

  struct Services {
    TaskLoop& loop;
    const Clock& clock;
    state::Control& local;  // Answers Unavailable while this server does not lead.
    rpc::Client& client;
    // Of the leader's RPC, another server's; empty: none is known, or it is this one.
    std::function<std::string()> leader_address;
    // A leader is there, or was there a moment ago: the next one is near.
    std::function<bool()> is_leader_near;
    std::function<std::string()> why_no_leader;  // A sentence for people.
    AppliedLog& log;                             // Of this server.
    // See LeaderControl::check_may_wait() and wait_for_run().
    std::function<Result<void>()> check_may_wait;
    std::function<void(const state::StartedRun&, state::OnRun)> wait_for_run;
    // False when this server has lost the leader, or cannot write its log.
    std::function<bool()> is_replicating = [] { return true; };
  };
  explicit ForwardingControl(Services services) : services_(std::move(services)) {}

  void handle(state::Request request, state::OnResponse done) override;
  bool is_leader() const override { return services_.local.is_leader(); }
  std::string leader_name() const override { return services_.local.leader_name(); }

 private:
  struct Call;
  void attempt(std::shared_ptr<Call> call);
  void on_response(const std::shared_ptr<Call>& call, Result<state::Response>&& result);
  void watch(std::shared_ptr<Call> call, std::uint64_t turn, const std::string& address);
  void start_timer(const Call& call, Duration delay, Task task);

  struct RunWait;
  void wait_for_run(const state::StartedRun& run, std::uint64_t start_index,
                    const state::OnRun& done);
  void watch_replication(const std::shared_ptr<RunWait>& wait);

  Services services_;
  std::map<const Call*, std::unique_ptr<Timer>> timers_;
};

}  // namespace dkron::server
