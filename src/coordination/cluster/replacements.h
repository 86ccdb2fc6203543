// Replacements: which unreachable voters another server has replaced.
//
// A voter counts as replaced when the cluster has more voters, and more reachable ones, than when
// it went missing, and the Raft configuration has not changed for kStableAfter. Removing it
// restores the earlier number of voters, so one new server replaces only one. Followers keep this
// record too, so that it survives a failover. Main loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "coordination/cluster/voters.h"
#include "lib/base/time.h"

namespace dkron::cluster {

class Replacements {
 public:
  static constexpr Duration kStableAfter = seconds(10);

  // To be called regularly and after every change. Returns the names of the replaced voters.
  std::set<std::string> update(const Voters& voters, std::uint64_t configuration_index,
                               Duration now) {
    if (configuration_index != configuration_index_) changed_at_ = now;
    configuration_index_ = configuration_index;
    std::set<std::string> replaced;
    std::map<std::string, Counts> missing;
    for (const raft::Server& server : voters.missing) {
      const auto known = when_missed_.find(server.node_name);
      const Counts then =
          known != when_missed_.end() ? known->second : Counts{voters.total, voters.alive};
      missing[server.node_name] = then;
      if (voters.total > then.total && voters.alive > then.alive &&
          now - changed_at_ >= kStableAfter)
        replaced.insert(server.node_name);
    }
    when_missed_.swap(missing);
    return replaced;
  }

 private:
  struct Counts {
    std::size_t total = 0;
    std::size_t alive = 0;
  };
  std::map<std::string, Counts> when_missed_;
  std::uint64_t configuration_index_ = 0;
  Duration changed_at_{0};
};

}  // namespace dkron::cluster
