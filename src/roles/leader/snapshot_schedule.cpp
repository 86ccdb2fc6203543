#include "roles/leader/snapshot_schedule.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "core/archive/snapshot_inventory.h"
#include "lib/base/log.h"
#include "lib/base/try.h"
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

// The blocking part, for one worker at a time.
class SnapshotSchedule::Work {
 public:
  Work(const Services& services, config::Snapshots settings, const Path& data_directory)
      : store_(services.store),
        cluster_id_(services.describe_state().cluster_id),
        settings_(std::move(settings)),
        destination_(settings_.directory, data_directory, &is_canceled_) {}

  // Ends the requests to S3. From any thread.
  void cancel() { is_canceled_ = true; }

  Result<archive::SnapshotInventory> list() {
    DK_ASSIGN(auto snapshots, destination_.list());
    DK_ASSIGN(auto lineage, state::Lineage::read(store_.reader()));
    return archive::SnapshotInventory(std::move(snapshots), cluster_id_, std::move(lineage));
  }

  Result<Saved> save(const archive::Meta& meta) {
    DK_ASSIGN(const auto file, destination_.save(store_, meta));
    // Without the permission to delete, failing here would upload a snapshot every five minutes.
    const auto pruned = prune(file.path.filename(), meta.time);
    const auto handed = hand_over(settings_.command, file.path, kCommandLimit);
    if (!handed) {
      log::warning("agent: snapshot-command failed",
                   {{"file", file.path.string()}, {"error", handed.error()}});
    }
    return Saved{meta.time, file.size_bytes, !handed, pruned, file.path.filename()};
  }

  Result<void> prune(const Path& saved, Instant now) {
    DK_ASSIGN(const auto inventory, list());
    for (const archive::SnapshotFile& file : inventory.expired(settings_.keep, saved, now))
      DK_TRY(destination_.remove(file));
    return inventory.check_readable(settings_.keep);
  }

 private:
  const store::Store& store_;
  const std::uint64_t cluster_id_;
  const config::Snapshots settings_;
  std::atomic<bool> is_canceled_{false};
  archive::SnapshotDestination destination_;
};

SnapshotSchedule::SnapshotSchedule(Services services, config::Snapshots settings,
                                   Path data_directory)
    : services_(std::move(services)),
      settings_(std::move(settings)),
      data_directory_(std::move(data_directory)),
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

SnapshotSchedule::~SnapshotSchedule() {
  if (work_ != nullptr) work_->cancel();
}

void SnapshotSchedule::start() {
  stop();
  if (settings_.interval == Duration(0)) return;
  term_.begin();
  work_ = std::make_shared<Work>(services_, settings_, data_directory_);
  look_at_files();
}

void SnapshotSchedule::stop() {
  if (const auto work = std::exchange(work_, nullptr)) work->cancel();
  is_failing_ = false;
  has_saved_ = false;
  failed_deletions_ = 0;
  first_saved_.reset();
  facts_ = {};
  save_at_.reset();
  term_.end();
}

// The server may have led before, or share its directory with others.
void SnapshotSchedule::look_at_files() {
  if (prune_after_first_save()) return;
  const auto on_listed = [this](const Result<archive::SnapshotInventory>& files) {
    const Instant now = services_.clock.wall();
    const bool was_alone = facts_.other_writers.empty();
    if (files) facts_.other_writers = files->other_writers(now, settings_.interval);
    // A copy that sees a snapshot of this cluster leaves the earlier ones alone.
    if (was_alone && !facts_.other_writers.empty()) return save_in(Duration(0));
    if (save_at_) return wait();
    const auto newest = files ? files->newest_own() : std::nullopt;
    if (!newest) return save_in(Duration(0));
    newest_at_ = newest->written_at;
    size_.set(static_cast<double>(newest->size_bytes));
    save_in(settings_.interval - (now - newest_at_));
  };
  const auto list = [work = work_] { return work->list(); };
  if (!term_.read(list, on_listed)) term_.after(seconds(1), [this] { look_at_files(); });
}

// A leader's first snapshot deletes none of earlier leaders, and its second may be a day away.
bool SnapshotSchedule::prune_after_first_save() {
  const Instant now = services_.clock.wall();
  if (!first_saved_ || now - first_saved_->at < archive::kWriterSilence) return false;
  const auto prune = [work = work_, name = first_saved_->name, now] {
    return work->prune(name, now);
  };
  return term_.read(prune, [this](const Result<void>& pruned) {
    first_saved_.reset();
    note_deletions(pruned);
    look_at_files();
  });
}

void SnapshotSchedule::note_deletions(const Result<void>& pruned) {
  if (!pruned) log::warning("agent: Could not delete old snapshots", {{"error", pruned.error()}});
  failed_deletions_ = pruned ? 0 : failed_deletions_ + 1;
  facts_.deletion_error = failed_deletions_ > 1 ? pruned.error().message : "";
}

void SnapshotSchedule::save_in(Duration pause) {
  save_at_ = services_.clock.steady() + std::clamp(pause, Duration(0), settings_.interval);
  wait();
}

// The files are listed before each snapshot too, so that a short interval delays no finding.
void SnapshotSchedule::wait() {
  const Duration left = *save_at_ - services_.clock.steady();
  if (left > Duration(0))
    return term_.after(std::min(left, kWatchInterval), [this] { look_at_files(); });
  services_.commit_entry(term_.guard([this] { save(); }));
}

void SnapshotSchedule::save() {
  const bool accepted =
      term_.read([work = work_, meta = services_.describe_state()] { return work->save(meta); },
                 [this](const Result<Saved>& saved) { on_saved(saved); });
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
  first_saved_ = std::exchange(has_saved_, true) ? std::nullopt : std::optional(*saved);
  note_deletions(saved->pruned);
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
