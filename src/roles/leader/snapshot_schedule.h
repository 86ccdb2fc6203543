// SnapshotSchedule: the leader saves the state to files, at an interval, and keeps the newest ones.
//
// Each file is read again and checked as a whole before it gets its name, and is then uploaded
// to S3 or passed to the operator's command. A failure is a warning; the next
// attempt follows. Writes on a worker's thread, one file at a time; all else is the main loop's
// thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/archive/archive.h"
#include "core/archive/ownership.h"
#include "core/runner/engine/term.h"
#include "domain/config/config.h"
#include "domain/config/s3_location.h"
#include "lib/base/clock.h"
#include "lib/base/task_loop.h"
#include "lib/telemetry/metrics.h"
#include "storage/store/store.h"

namespace dkron::leader {

class SnapshotSchedule {
 public:
  static constexpr Duration kAgain = minutes(5);  // At most, after a failure.
  static constexpr Duration kCommandLimit = minutes(30);
  static constexpr Duration kWatchInterval = seconds(10);  // Of the search for other writers.

  struct Services {
    TaskLoop& loop;
    const Clock& clock;
    Workers& workers;
    const store::Store& store;
    telemetry::Metrics& metrics;
    std::function<archive::Meta()> describe_state;
    std::function<void(Task done)> commit_entry;  // See archive::TenureKeeper.
  };
  SnapshotSchedule(Services services, config::Snapshots settings, Path data_directory);
  ~SnapshotSchedule();

  // This server leads from now on, or no longer. Goes on with the files that are in the directory.
  void start();
  void stop();
  void refresh_metrics() const;
  // Whether this server leads and its last snapshot, or the command for it, has failed.
  bool is_failing() const { return is_failing_; }
  // Whether this server is to save snapshots, but has saved none since it became the leader.
  bool awaits_first_save() const { return work_ != nullptr && !has_saved_; }
  // Whether its last deletions have failed, or it has yet to try all of them.
  bool may_fail_to_delete() const { return failed_deletions_ > 0 || first_saved_.has_value(); }
  // The time of the newest snapshot in S3, as far as this server knows.
  std::optional<Instant> last_upload() const {
    const bool is_remote = config::is_s3_url(settings_.directory.string());
    return is_remote && !newest_at_.is_zero() ? std::optional(newest_at_) : std::nullopt;
  }
  const archive::LocationFacts& location_facts() const { return facts_; }

 private:
  class Work;
  struct Saved {
    Instant at;
    std::uint64_t size_bytes = 0;
    bool has_command_failed = false;
    Result<void> pruned{};
    Path name{};
  };
  void look_at_files();
  // Returns whether that has begun. It then looks at the files.
  bool prune_after_first_save();
  void note_deletions(const Result<void>& pruned);
  void save_in(Duration pause);
  void wait();
  void save();
  void on_saved(const Result<Saved>& saved);

  Services services_;
  const config::Snapshots settings_;
  const Path data_directory_;
  std::shared_ptr<Work> work_;  // Each leadership has its own.
  runner::Term term_{services_.loop, &services_.workers};
  std::optional<Duration> save_at_;  // Steady time. Unknown until the files have been listed.
  archive::LocationFacts facts_;
  int failed_deletions_ = 0;
  std::optional<Saved> first_saved_;  // Until the files of earlier leaders may be deleted.
  Instant newest_at_;  // Zero: none is known here.
  bool is_failing_ = false;
  bool has_saved_ = false;
  telemetry::Gauge age_;
  telemetry::Gauge size_;
  telemetry::Gauge is_good_;
  telemetry::Counter failures_;
};

}  // namespace dkron::leader
