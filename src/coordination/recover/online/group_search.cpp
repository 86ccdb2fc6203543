#include "coordination/recover/online/group_search.h"

namespace dkron::recover {

void GroupSearch::start(const std::vector<raft::Server>& servers, OnDone done) {
  done_ = std::move(done);
  open_ = servers.size();
  if (servers.empty()) return stop();
  for (const raft::Server& server : servers) {
    client_.raft_configuration(server.address,
                               [self = shared_from_this(), server](const auto& answer) {
                                 if (!answer) return self->end_one();
                                 self->ask_for_standing(server, answer->why_no_leader.empty());
                               });
  }
}

void GroupSearch::ask_for_standing(const raft::Server& server, bool has_leader) {
  client_.standing(server.address, own_,
                   [self = shared_from_this(), server, has_leader](const auto& answer) {
                     FoundServer found{server.node_name + " (" + server.address + ")"};
                     if (answer) found.standing = *answer;
                     if (server.node_name.empty()) found.name = "the server at " + server.address;
                     // The address may have gone to somebody who has nothing to do with us.
                     const bool is_other = answer ? answer->node_name != server.node_name &&
                                                        answer->cluster_id != self->own_.cluster_id
                                                  : server.node_name.empty();
                     found.standing.has_leader = has_leader;
                     if (!is_other) self->found_.push_back(std::move(found));
                     self->end_one();
                   });
}

void GroupSearch::end_one() {
  if (--open_ == 0) stop();
}

void GroupSearch::stop() {
  if (const OnDone done = std::exchange(done_, nullptr)) done(std::move(found_));
}

}  // namespace dkron::recover
