// TenureKeeper: records each leadership of this server in the state (state/backup/lineage.h).
//
// It does so with or without a backup, because a copy that is made today may get one tomorrow. Main
// loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "backup.pb.h"
#include "core/runner/engine/term.h"
#include "lib/base/clock.h"
#include "lib/base/random.h"
#include "lib/base/task_loop.h"
#include "storage/raft/node.h"

namespace dkron::archive {

class TenureKeeper {
 public:
  static constexpr Duration kTick = milliseconds(250);

  struct Services {
    TaskLoop& loop;
    const Clock& clock;
    Random& random;
    // Returns the command without the tenure's ID and time.
    std::function<store::RecordTenureCommand()> describe;
    std::function<void(raft::Command, raft::ProposeCallback)> propose;
    // The state has recorded the tenure.
    std::function<void(std::uint64_t tenure)> on_tenure;
  };
  explicit TenureKeeper(Services services);

  // To be called before a new leader proposes anything else.
  void start();
  void stop();
  // Commits an entry, so that the next backup files are later than any copy of the cluster that
  // exists. `done` is called whatever the outcome is.
  void commit_entry(Task done);

 private:
  void tick();

  Services services_;
  runner::Term term_{services_.loop};
  std::uint64_t id_ = 0;  // 0 unless this server leads.
  bool is_recording_ = false;
  std::optional<std::uint64_t> recorded_generation_;
};

}  // namespace dkron::archive
