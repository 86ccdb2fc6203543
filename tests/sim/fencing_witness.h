// FencingWitness: checks the safety invariants of fencing_simulation.h as events happen.
//
// It keeps its own records, which survive the crashes of servers, and the list of events that a
// failure prints.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>

#include "coordination/recover/plan.h"
#include "coordination/rpc/recovery_calls.h"
#include "fencing_data.h"

namespace dkron::sim {

// A survivor as the coordinator of a recovery inspected it.
struct InspectedSurvivor {
  recover::Inspection report;
  Writes committed;
};
using InspectedSurvivors = std::map<std::string, InspectedSurvivor>;

class FencingWitness {
 public:
  explicit FencingWitness(const SimTime& time) : time_(time) {}

  void note(const std::string& event);
  [[noreturn]] void fail(const std::string& what) const;

  // The server starts while it can reach `informed`, which knows a later epoch. If nothing disturbs
  // them, the response arrives within `round_trip`.
  void on_stale_start(const std::string& name, const std::string& informed, Duration round_trip);
  void on_stop(const std::string& name);
  void on_network_change();

  void on_leading(const std::string& name);
  void on_acknowledged(const std::string& name, std::uint64_t epoch, const std::string& write);
  void on_fenced(const std::string& name, std::uint64_t by_epoch);
  void on_inspected(const InspectedSurvivor& server);
  void on_planned(const recover::Plan& plan);
  void on_order_accepted(const rpc::RecoveryOrder& order);
  void on_recovered(const FreshLog& log);
  void on_automatic_reset(const recover::Inspection& log, std::uint64_t by_epoch);
  void on_emptied(const std::string& name);

  std::uint64_t latest_epoch() const { return plans_.empty() ? 0 : plans_.rbegin()->first; }
  const Writes& writes_of_latest_epoch() { return acknowledged_[latest_epoch()]; }
  std::string summary() const;

 private:
  struct Plan {
    rpc::RecoveryOrder order;
    InspectedSurvivors survivors;
  };
  struct StaleStart {
    std::string informed;
    Duration response_due{0};
  };

  const SimTime& time_;
  std::string events_;
  std::map<std::uint64_t, Writes> acknowledged_;  // By epoch, like plans_.
  std::map<std::uint64_t, Plan> plans_;
  std::map<std::string, Plan> accepted_;  // By server, like the next two.
  std::map<std::string, StaleStart> stale_starts_;
  std::map<std::string, std::uint64_t> fenced_by_;
  // By server, epoch and the digest of its log.
  std::map<std::tuple<std::string, std::uint64_t, std::string>, InspectedSurvivor> inspected_;
  std::map<std::string, InspectedSurvivors> planned_;  // By plan ID.
  std::map<std::string, int> counts_;
};

// "count.rest", which is short and tells the epochs of one run apart.
std::string describe_epoch(std::uint64_t epoch);

}  // namespace dkron::sim
