// Restorer: the leader's part in replacing the state by a snapshot that a client sends.
//
// Turns the client's steps (state/restore_step.h) into commands. Before the last one, runs that
// were under way in the snapshot are ended as lost and the whole of it is checked, since a state
// that does not fit together would stop every server. Keeps nothing: all that counts is in the log,
// so another leader goes on with the next step. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "core/runner/services.h"
#include "core/state/control.h"

namespace dkron::leader {

class Restorer {
 public:
  explicit Restorer(runner::Services services) : services_(std::move(services)) {}

  void take(const state::RestoreStep& step, state::OnDone done, const std::string& by = {});

 private:
  using OnOutcome = std::function<void(Result<raft::Outcome>)>;

  void propose(raft::Command command, OnOutcome done);
  void settle(std::uint64_t id, state::OnDone done);
  void check(std::uint64_t id, std::uint64_t pages, const std::string& by,
             const state::OnDone& done);
  void finish(std::uint64_t id, std::uint64_t pages, const std::string& by, state::OnDone done);

  runner::Services services_;
};

}  // namespace dkron::leader
