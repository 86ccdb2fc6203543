// A plan carried out on one server: the chosen one goes on with its state, any other begins empty.
//
// The directory must be in no use and hold what the plan was made from. What was there before stays
// in recovery.backup-<time>/. After a crash at any point it can be called again, or the server can
// be started: either begins anew or finishes what was decided. Blocks on the disk.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "coordination/recover/plan.h"
#include "coordination/recover/recovery.h"
#include "lib/base/clock.h"
#include "lib/base/error.h"
#include "lib/base/file.h"

namespace dkron::recover {

struct ApplyOptions {
  std::string by;         // For the record.
  std::string address;    // Of the chosen server's RPC port; empty: the plan's.
  bool is_trial = false;  // Does everything in a scratch directory, which it removes.
  // Whether the cluster starts with its scheduler paused. By default, only a takeover does.
  std::optional<bool> is_paused;
};

struct Applied {
  bool leads = false;           // This is the chosen server.
  std::optional<Report> state;  // What it goes on with.
  std::uint64_t jobs = 0;
  std::uint64_t open_runs = 0;
  Path backup;  // Empty in a trial.
  Instant start_by;  // For the runs that the plan promised; zero: any time.
};

// Conflict: the directory is in use, or changed since the plan was made. InvalidArgument: the plan
// does not know this server. Else as prepare() and finish().
Result<Applied> apply(const Plan& plan, const Path& data_directory, const ApplyOptions& options,
                      const Clock& clock);

// "name@host" of whoever runs this program, with the name before sudo.
std::string operator_name();

}  // namespace dkron::recover
