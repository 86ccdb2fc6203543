// CoreNode: a Node in front of a Core that lives on a thread of its own: checks what is asked,
// counts what waits, and carries it over.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "storage/raft/consensus/core.h"

namespace dkron::raft {

class CoreNode : public Node {
 public:
  CoreNode(Post post_answers, const Clock& clock)
      : post_answers_(std::move(post_answers)), clock_(clock) {}

  Identity identity() const override { return shared().identity.get(); }
  Status status() const override { return shared().status.get(); }
  std::uint64_t applied_index() const override { return shared().applied_index; }
  void found(OnDone done) override;
  void adopt(std::uint64_t cluster_id, std::uint64_t recovery_epoch, OnDone done) override;
  void bootstrap(std::uint64_t cluster_id, std::vector<InitialVoter> voters, OnDone done) override;
  void settle_initial_voter(std::string node_name, OnDone done) override;
  void add_server(std::string node_name, std::string address, OnDone done) override;
  void promote(std::string node_name, OnDone done) override;
  void demote(std::string node_name, OnDone done) override;
  void remove_server(std::uint64_t id, OnDone done) override;
  void transfer_leadership(Successor successor, OnDone done) override;
  void propose(std::vector<Command> commands, ProposeCallback callback, bool may_linger) override;
  void together(const Task& proposing) override;
  void barrier(std::function<void(Result<void>)> callback) override;
  void snapshot(std::function<void(Result<void>)> callback) override;

 protected:
  // Runs `task` on the Core's thread; false (and it is destroyed) when that takes no more.
  virtual bool post_to_core(std::function<void(Core&)> task) = 0;
  virtual Core::Shared& shared() const = 0;

 private:
  void tell_of_proposals();
  void answer(ProposeCallback callback, Result<std::vector<Outcome>> result);
  void answer(OnDone done, Error error);
  // Runs `call` with the core and a callback; `done` hears of it when the thread has ended.
  void order(OnDone done, std::function<void(Core&, OnDone)> call);

  const Post post_answers_;
  const Clock& clock_;
};

// The name and address of a server as libraft may see them.
Result<void> check_server(const std::string& node_name, const std::string& address);

}  // namespace dkron::raft
