#include "roles/leader/snapshot_schedule.h"

#include <algorithm>
#include <utility>

#include "core/archive/snapshot_files.h"
#include "lib/base/log.h"
#include "lib/process/capture.h"

namespace dkron::leader {
namespace {

// The command is a text for the shell, the path its last argument.
Result<void> hand_over(const std::string& command, const Path& file, Duration limit) {
  if (command.empty()) return {};
  process::CaptureLimits limits;
  limits.timeout = limit;
  const auto ended =
      process::run_captured({"/bin/sh", "-c", command + " \"$1\"", "dkron", file.string()}, limits);
  if (!ended) return fail(ended.error());
  if (ended->status.success()) return {};
  return fail(ErrorCode::Internal, process::describe(ended->status) + " " + ended->errors);
}

}  // namespace

SnapshotSchedule::SnapshotSchedule(Services services, config::Snapshots settings,
                                   const Path& data_directory)
    : services_(std::move(services)),
      settings_(std::move(settings)),
      destination_(settings_.directory, data_directory),
      timer_(services_.loop.make_timer()),
      age_(services_.metrics.gauge(
          "dkron.snapshot_age_seconds",
          "Age of the newest automatic snapshot on this server, or -1 if there is none.")),
      size_(services_.metrics.gauge("dkron.snapshot_size_bytes",
                                    "Size of the newest automatic snapshot on this server.")),
      is_good_(services_.metrics.gauge(
          "dkron.snapshot_good",
          "1 if the last automatic snapshot was saved and verified, otherwise 0.")),
      failures_(services_.metrics.counter("dkron.snapshot_failures_total",
                                          "Automatic snapshots that failed.")) {}

void SnapshotSchedule::start() {
  stop();
  if (settings_.interval > Duration(0)) look_at_files();
}

void SnapshotSchedule::stop() {
  ++term_;
  *std::exchange(is_canceled_, std::make_shared<std::atomic<bool>>(false)) = true;
  is_failing_ = false;
  timer_->cancel();
}

// The server may have led before, or share its directory with others.
void SnapshotSchedule::look_at_files() {
  const bool accepted =
      services_.workers.try_post([this, term = term_, destination = destination_,
                                  is_canceled = is_canceled_, post = services_.loop.poster()] {
        post([this, term, newest = destination.newest(*is_canceled)] {
          if (term != term_) return;
          if (!newest) return save_in(Duration(0));
          newest_at_ = newest->written_at;
          size_.set(static_cast<double>(newest->size_bytes));
          save_in(settings_.interval - (services_.clock.wall() - newest_at_));
        });
      });
  if (!accepted) save_in(settings_.interval);
}

void SnapshotSchedule::save_in(Duration pause) {
  timer_->start(std::clamp(pause, Duration(0), settings_.interval), [this] { save(); });
}

void SnapshotSchedule::save() {
  const bool accepted = services_.workers.try_post(
      [this, term = term_, settings = settings_, meta = services_.describe_state(),
       destination = destination_, is_canceled = is_canceled_, store = &services_.store,
       post = services_.loop.poster()] {
        auto file = archive::write_snapshot(*store, meta, destination.local_directory());
        if (file) {
          const auto kept = destination.keep(file->path, settings.keep, *is_canceled);
          if (!kept) file = fail(kept.error());
        }
        Result<Saved> saved = file ? Result<Saved>(Saved{meta.time, file->size_bytes})
                                   : Result<Saved>(fail(file.error()));
        if (file) {
          const auto handed = hand_over(settings.command, file->path, kCommandLimit);
          if (!handed) {
            saved->has_command_failed = true;
            log::warning("agent: snapshot-command failed",
                         {{"file", file->path.string()}, {"error", handed.error()}});
          }
        }
        post([this, term, saved] {
          if (term == term_) on_saved(saved);
        });
      });
  if (!accepted) save_in(kAgain);
}

void SnapshotSchedule::on_saved(const Result<Saved>& saved) {
  is_good_.set(saved ? 1 : 0);
  is_failing_ = !saved || saved->has_command_failed;
  if (!saved) {
    failures_.add();
    log::warning("agent: Could not save the automatic snapshot", {{"error", saved.error()}});
    return save_in(kAgain);
  }
  newest_at_ = saved->at;
  size_.set(static_cast<double>(saved->size_bytes));
  log::info("agent: Saved and verified an automatic snapshot", {{"size_bytes", saved->size_bytes}});
  save_in(settings_.interval - (services_.clock.wall() - saved->at));
}

void SnapshotSchedule::refresh_metrics() const {
  const Duration age = services_.clock.wall() - newest_at_;
  age_.set(newest_at_.is_zero() ? -1 : to_seconds(age));
}

}  // namespace dkron::leader
