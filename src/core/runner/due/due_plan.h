// What the launcher has planned for due jobs, from the plan of one job to a proposal. Plain values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/runner/admission.h"
#include "core/scheduler/plan.h"
#include "storage/raft/node.h"

namespace dkron::runner {

// What is to become of a job's due times. Making it changes nothing.
struct DuePlan {
  enum class Kind : std::uint8_t { Steps, Correction, BarredTimes, AwaitsNode, AwaitsResume };
  Kind kind = Kind::Steps;
  std::vector<scheduler::Step> steps{};
  // The time that it launches, or else the job's next one. For a correction, that is the new next
  // time. Zero if there is none, or if it has to wait for a node, a resume or another run.
  Instant time{};

  bool has_launch() const { return !steps.empty() && steps.back().is_launch; }
};

// What a due job waits for before it is planned again.
struct DueWait {
  Instant until{};  // Zero: until the job changes. Unused with `needs_facts` or `full_node`.
  bool needs_facts = false;
  bool is_leaders_delay = false;  // The run could start, but the leader has chosen to wait.
  std::optional<std::string> full_node{};
  std::size_t targets = 0;  // Of the launch that `full_node` has no room for.
};

// The commands of one proposal. Those of a job are adjacent.
struct LaunchBatch {
  struct Entry {
    std::uint64_t uid = 0;
    bool is_launch = false;
    bool late = false;
    Admission::Targets targets{};
    Instant time{};
    Instant proposed_at{};
    // Zero unless only the leader can have delayed the command: its latest scheduled time.
    Instant due{};
    std::uint32_t skipped_times = 0;
    bool excuses_next = false;  // The job is catching up, and its next time is already due.
  };

  std::vector<raft::Command> commands;
  std::vector<Entry> entries;  // One for each command.
};

}  // namespace dkron::runner
