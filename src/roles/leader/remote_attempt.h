// What RemoteRuns knows about one attempt, and the phases that it goes through.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "lib/base/assert.h"
#include "roles/leader/remote_runs.h"

namespace dkron::leader {

struct RemoteRuns::Attempt {
  enum class Phase : std::uint8_t {
    Waiting,   // For its node's first response.
    Moving,    // Still waiting, but it may already be assigned to another node.
    Running,   // Its node has responded, or is a Dkron 4 agent that cannot be reattached.
    Ended,     // Its result is `last`, which is proposed until it is committed.
    Proposed,  // A proposal of that result is in progress.
  };
  Phase phase = Phase::Waiting;
  state::AttemptOpened opened;
  std::unique_ptr<rpc::RemoteRun> stream;  // Null while there is none.
  std::unique_ptr<Timer> again_timer;
  int tries = 0;  // To open a stream, since the node answered last.
  // Not reached since, or its end is overdue.
  std::optional<Duration> troubled_since;
  std::string trouble;
  bool may_run = false;      // Its node has answered once: it may have started.
  bool was_away = false;     // Its node, since `ordered_at`.
  bool has_expired = false;  // See rpc::kDispatchExpired.
  bool was_unfit = false;    // Its node lacked a need, so it was offered to others.
  model::Execution last;     // What the node told last.
  Duration ordered_at{0};
  std::string stop_because;   // Not empty: the node is to end it.
  bool is_stopping = false;   // And is being told.
  bool is_withdrawn = false;  // The only reason to stop it is that its start is overdue.
  std::optional<Duration> starting_since;  // It was withdrawn, but an executor already had it.

  bool is_waiting() const { return phase < Phase::Running; }  // Counted in waiting_.
  bool has_ended() const { return phase > Phase::Running; }
  bool has_started() const { return !opened.started_at.is_zero() || !last.started_at.is_zero(); }
  bool is_canceled() const { return !stop_because.empty() && !is_withdrawn; }
  // A stream that has not ended yet may have delivered it.
  bool was_never_delivered() const {
    return phase == Phase::Waiting && !may_run && stream == nullptr;
  }

  void enter(Phase next) {
    switch (next) {
      case Phase::Waiting: DK_ASSERT(phase == Phase::Moving); break;
      case Phase::Moving: DK_ASSERT(phase == Phase::Waiting && !may_run); break;
      case Phase::Running: DK_ASSERT(phase == Phase::Waiting); break;
      case Phase::Ended: DK_ASSERT(stream == nullptr); break;
      case Phase::Proposed: DK_ASSERT(phase == Phase::Ended); break;
    }
    phase = next;
  }

  // Overwrites the identity fields, so that a node cannot report on another run.
  void set_identity(model::Execution* execution) const {
    execution->job_name = last.job_name;
    execution->node_name = opened.node;
    execution->group = opened.group;
    execution->attempt = opened.attempt;
    execution->scheduled_at = opened.scheduled_at;
  }
};

}  // namespace dkron::leader
