// Survivors: which of the servers of one peers.json goes on with its data, and which begin empty.
//
// After an outage their logs differ as a rule. The one with the largest (last term, last index)
// holds all that was committed and is left, so it alone founds the new group, and the others join
// it without their own data. All voters of the file have to answer first: one that is silent might
// hold the most. Every server comes to the same result, since the answers do not change while they
// wait. A pure state machine; main loop's thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "coordination/rpc/calls.h"
#include "storage/raft/node.h"

namespace dkron::recover {

class Survivors {
 public:
  // Stay: the group of before is at work, so that nothing is to be recovered.
  enum class Decision { Wait, Lead, BeginEmpty, Stay };

  // `peers` are those of the file; `own` is what the others are told, too.
  Survivors(rpc::Standing own, const std::vector<raft::Server>& peers);

  void hear(const std::string& node_name, Result<rpc::Standing> answer);

  Decision decide() const;
  // Of Wait, a sentence for people.
  std::string waits_for() const;
  const rpc::Standing& own() const { return own_; }

 private:
  bool is_at_work(const rpc::Standing& other) const;
  std::string trouble_with(const std::string& name,
                           const std::optional<Result<rpc::Standing>>& answer) const;

  const rpc::Standing own_;
  std::map<std::string, std::optional<Result<rpc::Standing>>> answers_;  // Of the other voters.
};

}  // namespace dkron::recover
