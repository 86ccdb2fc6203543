// SnapshotSchedule: the leader saves the state to files, at an interval, and keeps the newest ones.
//
// Each file is read again and checked as a whole before it gets its name, and is then uploaded
// to S3 or passed to the operator's command. A failure is a warning; the next
// attempt follows. Writes on a worker's thread, one file at a time; all else is the main loop's
// thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/archive/archive.h"
#include "core/archive/snapshot_destination.h"
#include "domain/config/config.h"
#include "lib/base/clock.h"
#include "lib/base/task_loop.h"
#include "lib/telemetry/metrics.h"
#include "storage/store/store.h"

namespace dkron::leader {

class SnapshotSchedule {
 public:
  static constexpr Duration kAgain = minutes(5);  // At most, after a failure.
  static constexpr Duration kCommandLimit = minutes(30);

  struct Services {
    TaskLoop& loop;
    const Clock& clock;
    Workers& workers;
    const store::Store& store;
    telemetry::Metrics& metrics;
    std::function<archive::Meta()> describe_state;
  };
  SnapshotSchedule(Services services, config::Snapshots settings, const Path& data_directory);
  ~SnapshotSchedule() { *is_canceled_ = true; }

  // This server leads from now on, or no longer. Goes on with the files that are in the directory.
  void start();
  void stop();
  void refresh_metrics() const;
  // Whether this server leads and its last snapshot, or the command for it, has failed.
  bool is_failing() const { return is_failing_; }
  // The time of the newest snapshot in S3, as far as this server knows.
  std::optional<Instant> last_upload() const {
    return destination_.is_remote() && !newest_at_.is_zero() ? std::optional(newest_at_)
                                                             : std::nullopt;
  }

 private:
  struct Saved {
    Instant at;
    std::uint64_t size_bytes = 0;
    bool has_command_failed = false;
  };
  void look_at_files();
  void save_in(Duration pause);
  void save();
  void on_saved(const Result<Saved>& saved);

  Services services_;
  const config::Snapshots settings_;
  const archive::SnapshotDestination destination_;
  // Ends the requests to S3 when this server steps down or stops.
  std::shared_ptr<std::atomic<bool>> is_canceled_ = std::make_shared<std::atomic<bool>>(false);
  std::unique_ptr<Timer> timer_;
  std::uint64_t term_ = 0;  // Tells callbacks of an earlier leadership.
  Instant newest_at_;       // Zero: none is known here.
  bool is_failing_ = false;
  telemetry::Gauge age_;
  telemetry::Gauge size_;
  telemetry::Gauge is_good_;
  telemetry::Counter failures_;
};

}  // namespace dkron::leader
