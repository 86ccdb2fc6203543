// Coordinator: carries out an operator's recovery requests, on whichever server receives them.
//
// It keeps no state between requests: each one starts with a survey of the servers. So any server
// can coordinate, and one that crashes leaves nothing half done. The chosen survivor makes the
// recovery by itself, and the others follow when they learn of its epoch (epoch_guard.h). Main
// loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "coordination/recover/online/online_plan.h"
#include "coordination/recover/online/state_diff.h"
#include "coordination/rpc/client/client.h"
#include "lib/base/clock.h"
#include "lib/base/task_loop.h"

namespace dkron::recover {

// The IDs of the keys in this server's secrets-key-file.
using KeyIds = std::function<std::vector<std::string>()>;
// Responds with those of the named servers that respond to gossip now. Null without gossip.
using FindAlive = std::function<void(std::vector<std::string> names,
                                     std::function<void(std::vector<std::string>)> done)>;

class Coordinator {
 public:
  struct Services {
    TaskLoop& loop;
    const Clock& clock;
    std::function<Workers&()> workers;
    rpc::Client& client;
    rpc::RecoveryService& local;
    std::function<rpc::Standing()> standing;
    std::function<SurveyTargets()> targets;
    std::function<std::vector<store::FencedServer>()> fenced_servers;
    std::string last_error{};  // Why the last transition of this process failed.
    KeyIds secret_keys{};
    FindAlive find_alive{};
  };
  explicit Coordinator(Services services) : services_(std::move(services)) {}

  rpc::Standing standing() const { return services_.standing(); }
  // That this server's cluster has fenced.
  std::vector<store::FencedServer> fenced_servers() const { return services_.fenced_servers(); }
  const std::string& last_error() const { return services_.last_error; }
  std::vector<std::string> secret_keys() const { return services_.secret_keys(); }

  using OnPlan = std::function<void(Result<OnlinePlan>)>;
  // Changes nothing. Conflict: the recovery is refused.
  void plan(const PlanOptions& options, OnPlan done) {
    plan(services_.targets(), options, std::move(done));
  }

  struct Confirmation {
    // Conflict unless the plan is still this one. Optional, except to undo a recovery.
    std::string plan_id;
    std::optional<bool> is_paused;  // By default, only a takeover is.
    std::string by;
    PlanOptions options{};
  };
  // Responds when the chosen survivor has accepted the plan.
  void apply(Confirmation confirmation, OnPlan done);

  // In these, `server` names a fenced server. If it is empty, they use this server if it is fenced,
  // and otherwise diff() and merge() use the reachable one with the most recent data.
  void diff(const std::string& server, std::function<void(Result<StateDiff>)> done);
  // Copies the fenced server's objects with these IDs to the cluster, and stops at the first error.
  // Responds with the name of that server.
  using OnServer = std::function<void(Result<std::string>)>;
  void merge(const std::string& server, std::vector<std::string> ids, OnServer done);
  void rejoin(const std::string& server, OnServer done);

 private:
  struct Sides {
    rpc::Standing fenced;
    std::string leader_address;  // Of the cluster that fenced it.
  };

  void plan(SurveyTargets targets, const PlanOptions& options, OnPlan done);
  void survey_servers(std::function<void(Survey)> done);
  void inspect(Survey survey, const std::vector<rpc::Standing>& survivors,
               const PlanOptions& options, OnPlan done);
  void check_lost(const Survey& survey, const OnlinePlan& made, const OnPlan& done);
  void find_sides(const std::string& server, std::function<void(Result<Sides>)> done);
  void compare(const Sides& sides, std::function<void(Result<StateDiff>)> done);
  void read_objects(const std::string& address, rpc::ObjectPage read, rpc::OnObjectPage done);
  struct Merge {
    StateDiff diff;
    std::vector<std::string> ids;
    OnServer done;
  };
  // Adds the rows of the jobs among the IDs from `next` on, and then sends the steps.
  void read_merged_jobs(const Sides& sides, const std::shared_ptr<Merge>& merge, std::size_t next);
  void send_steps(const Sides& sides, const std::shared_ptr<std::vector<MergeStep>>& steps,
                  std::size_t next, const OnServer& done);
  bool is_self(const std::string& address) const { return address == standing().address; }

  const Services services_;
};

}  // namespace dkron::recover
