// RandomCommands: seeded commands of every kind, for tests of the state machine as a whole.
//
// Like a leader, it reads the state before it draws a command, so most commands are accepted. The
// later commands of an entry see an outdated state, as they do in a real log.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "core/state/commands.h"
#include "lib/base/random.h"
#include "storage/store/store.h"

namespace dkron::state::testing_support {

class RandomCommands {
 public:
  // The cluster starts at `version`, and is raised from time to time up to `last_version`.
  RandomCommands(const store::Reader& state, std::uint64_t seed, std::uint64_t version,
                 std::uint64_t last_version);

  std::vector<raft::Command> next_entry();

 private:
  raft::Command next();
  raft::Command job_command();
  raft::Command launch_command();
  raft::Command attempt_command();
  raft::Command report_command();
  raft::Command run_report_command();
  raft::Command resume_or_hold();
  raft::Command pipeline_command();
  raft::Command backfill_command();
  raft::Command calendar_command();
  raft::Command cluster_command();
  raft::Command access_command();
  raft::Command node_command();
  raft::Command secret_command();
  raft::Command restore_command();
  raft::Command partial_restore_command();
  raft::Command save_job();

  std::uint32_t below(std::size_t bound) {
    return static_cast<std::uint32_t>(random_.below(bound));
  }
  bool one_in(std::size_t count) { return below(count) == 0; }
  std::string name(const std::string& prefix, std::size_t count);
  // A time from now, in protobuf's text format.
  std::string time(std::int64_t ahead_s = 0) const;
  std::string new_run();
  std::string needs_text(const store::JobDefinition& job);
  // An empty message if there is no such row.
  template <class Message>
  Message any(const std::string& prefix);

  const store::Reader& state_;
  SeededRandom random_;
  std::uint64_t version_;
  const std::uint64_t last_version_;
  std::int64_t now_s_ = 1'780'000'000;
  std::deque<raft::Command> planned_;
  std::string archive_;
};

}  // namespace dkron::state::testing_support
