// Fleet: the agents. Each is the program's OwnRuns and NodeRuns on a SimMachine.
//
// Agents take orders over streams (sim_run_client.h) and deliver results to whoever leads, as far
// as the network lets them. Their programs die, their machines lose power, and sometimes their
// disks. Servers come and go without the agents noticing.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "paced_runs.h"
#include "roles/node/own_runs.h"
#include "sim_machine.h"
#include "sim_network.h"

namespace dkron::sim {

// Where a node reports to: the server that holds office, or nobody.
class Headquarters {
 public:
  virtual ~Headquarters() = default;
  virtual const std::string& name() const = 0;
  // Proposes the result; the callback says whether it needs no further delivery.
  virtual void report(std::uint64_t uid, model::Execution execution,
                      std::function<void(bool)> done) = 0;
};

class Fleet {
 public:
  // `limit`: of scheduled runs that wait at the same time. `servers` run jobs too.
  Fleet(SimTime& time, Random& random, const Clock& clock, const Faults& faults,
        const SimNetwork& network, std::size_t nodes, std::size_t limit,
        const std::vector<std::string>& servers = {});
  ~Fleet();

  std::function<void(const std::string& node, const RunKey&, std::uint64_t fence)> on_process;
  std::function<void(const ProcessValues&)> on_values = [](const ProcessValues&) {};
  PacedRuns paced;
  // Null: that node reaches nobody who leads.
  std::function<Headquarters*(const std::string& node)> find_headquarters;

  std::vector<std::string> names() const;
  std::size_t index_of(const std::string& node) const;
  bool is_up(const std::string& node) const { return is_up(index_of(node)); }
  // What it tells in its tags.
  std::uint64_t journal_of(const std::string& node) const {
    return nodes_[index_of(node)]->journal;
  }
  // All for a node that is up.
  void order(const std::string& node, rpc::RunRequest request,
             std::shared_ptr<rpc::RunStream> stream);
  Result<bool> stop(const rpc::StopOrder& order);
  const node::NodeRuns& runs(const std::string& node) const;

  enum class Loss { Program, Power, Disk };  // Each with those before it.
  void crash(std::size_t node, Loss loss);
  void start(std::size_t node);
  void start_all();
  bool is_up(std::size_t node) const { return nodes_[node]->program != nullptr; }
  SimMachine& machine(std::size_t node) { return *nodes_[node]->machine; }

  std::size_t waiting() const;
  std::size_t size() const { return nodes_.size(); }
  std::uint64_t started() const { return started_; }
  std::uint64_t lost() const { return lost_; }
  std::uint64_t crashes() const { return crashes_; }
  std::size_t most_waiting() const { return most_waiting_; }
  // Nothing waits, runs, has a result to deliver, or has left a file behind.
  bool is_idle() const;

 private:
  struct Program;
  struct Node {
    std::string name;
    std::shared_ptr<SimMachine> machine;
    std::unique_ptr<Program> program;  // Null: down.
    std::uint64_t journal = 0;
    // Of each run that was ever ordered here: the boot of the machine, 0 when it was meant for an
    // earlier disk.
    std::map<RunKey, std::uint64_t> ordered_in;
  };
  void deliver(Node& node, rpc::RunResult result, rpc::ServerService::OnResult done);

  SimTime& time_;
  Random& random_;
  const Clock& clock_;
  const Faults& faults_;
  const SimNetwork& network_;
  std::vector<std::unique_ptr<Node>> nodes_;
  std::size_t most_waiting_ = 0;
  std::uint64_t started_ = 0;
  std::uint64_t lost_ = 0;
  std::uint64_t crashes_ = 0;
};

}  // namespace dkron::sim
