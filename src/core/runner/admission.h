// Admission: whether the nodes of a due job have room for its run, and who waits for which node.
//
// The runs that wait, for their process or for the record of their end, share kPlaces, which bounds
// the leader's memory. A node may take another place while it has fewer than are free (Choudhury
// and Hahne's dynamic threshold for the buffer of a switch): one node alone gets half of them, and
// nodes that begin nothing leave room for the others. Only kUnstartedPerNode of a node's runs may
// wait for their start, because those are lost if the node dies. Main loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "core/runner/services.h"
#include "core/state/changes.h"

namespace dkron::runner {

class Admission {
 public:
  using Targets = std::vector<state::RunTarget>;

  static constexpr std::size_t kPlaces = 8'192;
  // A node that starts 10,000 runs per second needs this many to bridge 100 ms between a launch
  // and its start.
  static constexpr std::size_t kUnstartedPerNode = 1'024;

  // How many more runs may wait for a node, when so many do for it and for all nodes.
  static std::size_t room(const Backlog& of_node, std::size_t of_all);

  explicit Admission(const Nodes& nodes) : nodes_(nodes) {}

  // The node that a launch has to wait for; nullopt: it may be proposed. Who has not waited yet
  // does not pass those who do. A node that is unresponsive is not waited for while another of the
  // targets is not: what it has no room for fails when it is dispatched.
  std::optional<std::string> obstacle(const Targets& targets, bool has_waited) const;

  // A launch has its places from its proposal until its outcome; by then the nodes count it.
  void reserve(const Targets& targets);
  void unreserve(const Targets& targets);
  void unreserve_all();

  // `ticket`: its place in the line, which no other job has. `targets`: how many it had.
  void hold(const std::string& node, std::uint64_t ticket, std::uint64_t uid, std::size_t targets);
  // The jobs that are held no longer, of each node the first in line: as many as it has room for.
  std::vector<std::uint64_t> release();
  std::vector<std::uint64_t> release_all();
  std::size_t held() const { return held_; }
  // The node that the most jobs are held for; empty if none are held.
  std::string find_longest_line() const;

 private:
  struct Held {
    std::uint64_t uid = 0;
    std::size_t targets = 0;
  };
  using Queue = std::map<std::uint64_t, Held>;  // By ticket.

  // With the launches that are proposed.
  Backlog places_of(const std::string& node) const;
  std::size_t places_of_all() const { return nodes_.waiting() + all_reserved_; }

  const Nodes& nodes_;
  std::unordered_map<std::string, std::size_t> reserved_;  // By the node's name.
  std::size_t all_reserved_ = 0;
  std::map<std::string, Queue> queues_;  // Likewise; none is empty.
  std::size_t held_ = 0;
};

}  // namespace dkron::runner
