// Stage: the cluster of a world, with what its parts can do to machines, links and data.
//
// It records each fault in the history. Servers run jobs, so a machine is a server or an agent.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster.h"
#include "outages.pb.h"
#include "world/properties/history.h"

namespace dkron::sim::world {

class Stage final : public Cluster {
 public:
  using Loss = Fleet::Loss;
  using Machines = std::vector<std::string>;

  // The clocks start shortly before `history.begin`. `workload` must outlive this object.
  Stage(std::uint64_t seed, const Scenario& scenario, History& history, Workload& workload);
  ~Stage() { end_servers(); }
  void open();

  // ---- Time
  Instant now() const { return node_clock_.wall(); }
  SimTime& time() { return time_; }
  // The task must let no time pass.
  void after(Duration delay, Task task);
  // The task may wait for responses. It runs inside pass(), after the tasks before it have
  // returned.
  void later(Duration delay, Task task);
  void pass(Duration length);
  bool has_tasks() const { return tasks_ > 0; }

  // ---- Machines
  const Machines& servers() const { return scenario_.sites.servers; }
  Machines agents() const;
  Machines machines() const { return fleet_.names(); }
  const Sites& sites() const { return scenario_.sites; }
  Seat& seat(const std::string& server) const;
  // Both do nothing to a lost machine.
  void stop(const std::string& machine, Loss loss);
  void start(const std::string& machine);
  // It stays stopped until bring_back().
  void lose(const std::string& machine, Loss loss);
  // A server with data of another log is emptied, and joins the cluster.
  void bring_back(const std::string& machine);
  bool has_lost_machines() const { return !lost_.empty(); }
  // Cuts them off from all others, until the returned task is called.
  Task isolate(const Machines& side);
  bool is_open(const std::string& from, const std::string& to) const {
    return network_.is_open_both(from, to);
  }
  // Slows down links, disks and threads, and has proposals refused. Null ends that.
  void set_weather(Random* random);

  // ---- The cluster
  // The established leader of the latest log, or null.
  SimServer* leader() const;
  // Submits the request to that leader. It calls back once, unless `loop` dies.
  void submit(SimLoop& loop, const std::string& from, state::Request request,
              const state::OnResponse& done);
  std::uint64_t epoch() const { return identity_.recovery_epoch; }
  std::uint64_t committed_index() const { return witnesses_.back().last_index(); }
  // The stopped server's data begins a new log, which all servers that come back will join.
  void begin_log(const std::string& server, const raft::Identity& identity);
  // What the file last-leader holds.
  store::Outage& last_leader(const std::string& server) { return last_leaders_[server]; }
  // Compares the replicas, and checks the invariants of the state.
  void check_state();

 private:
  bool is_server(const std::string& machine) const { return machine.starts_with("server"); }
  std::size_t add_fault(Fault::Kind kind, const std::string& machine);
  void extend(Seat& seat);
  void check_runs_of_nodes();

  History& history_;
  raft::Identity identity_{"", SimRaft::kClusterId, 0};
  std::deque<Task> due_;  // Of later().
  std::size_t tasks_ = 0;
  std::set<std::string> lost_;
  std::multimap<std::string, std::size_t> stops_;         // The faults that a start ends.
  std::map<std::size_t, std::set<std::string>> islands_;  // By their first fault.
  std::optional<std::size_t> weather_;                    // Its fault.
  std::map<std::string, store::Outage> last_leaders_;
};

}  // namespace dkron::sim::world
