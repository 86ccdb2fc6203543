// GroupSearch: asks servers which cluster and time they are of, and whether they know a leader.
//
// For a server that was recovered, or is to be, without them: when they are at work, it is not to
// come between. Main loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "coordination/rpc/client/client.h"
#include "storage/raft/node.h"

namespace dkron::recover {

struct FoundServer {
  std::string name;          // "name (address)".
  rpc::Standing standing{};  // Of cluster 0: it does not say, since it is of another product.
};

class GroupSearch : public std::enable_shared_from_this<GroupSearch> {
 public:
  using OnDone = std::function<void(std::vector<FoundServer>)>;

  // `own` goes to those who are asked.
  GroupSearch(rpc::Client& client, rpc::Standing own) : client_(client), own_(std::move(own)) {}

  // Once. Answers when all have answered.
  void start(const std::vector<raft::Server>& servers, OnDone done);
  // Answers with those who have answered so far, when there is no more time.
  void stop();

 private:
  void ask_for_standing(const raft::Server& server, bool has_leader);
  void end_one();

  rpc::Client& client_;
  const rpc::Standing own_;
  OnDone done_;  // Null: it has answered.
  std::vector<FoundServer> found_;
  std::size_t open_ = 0;
};

}  // namespace dkron::recover
