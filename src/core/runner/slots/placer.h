// Placer: chooses the nodes of waiting attempts. It caches which nodes match, so it lives for one
// batch of decisions. Main loop's thread.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "core/runner/services.h"
#include "core/runner/slots/wait_list.h"

namespace dkron::runner {

class Placer {
 public:
  // While this many runs wait to begin on a node, it gets more only from pools that run few. A
  // burst then waits in its own pool, where other pools can pass it.
  static constexpr std::size_t kNodeBacklog = 128;
  static constexpr std::size_t kFewRuns = 32;

  struct Choice {
    store::LedgerRow::Reason obstacle = store::LedgerRow::NONE;
    std::string node{};
  };

  Placer(const Services& services, const SlotTable& slots) : services_(services), slots_(slots) {}

  // The caller must take the slot on the chosen node.
  Choice choose(const Waiter& waiter);

 private:
  using Names = std::set<std::string>;

  const Names& matching(const model::Job& job, const NodeNeeds& needs);
  Names candidates(const Waiter& waiter);
  store::LedgerRow::Reason obstacle_on(const std::string& node, const Waiter& waiter);
  // The lowest is chosen.
  std::pair<std::size_t, std::uint64_t> placement_rank(const std::string& node,
                                                       const Waiter& waiter) const;

  const Services& services_;
  const SlotTable& slots_;
  std::map<NodeNeeds, Names> matching_;
  std::map<std::string, std::size_t> chosen_;  // By node. Its backlog does not show these yet.
};

}  // namespace dkron::runner
