#include "tools/cli/backup/drill.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "coordination/trust/key_set.h"
#include "core/archive/continuous/catalog.h"
#include "core/archive/new_cluster.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "tools/cli/backup/backup_state.h"
#include "tools/cli/backup/snapshot_location.h"
#include "tools/cli/backup/snapshot_secrets.h"
#include "tools/cli/backup/snapshot_support.h"
#include "tools/cli/time_text.h"
#include "tools/simulate/trial_run.h"

namespace dkron::cli {
namespace {

constexpr Duration kDrillHorizon = hours(24);
// No further chain is begun after this time. A week of a busy cluster can take hours to replay.
constexpr Duration kDrillHistoryTime = minutes(5);

class Drill {
 public:
  explicit Drill(const DrillInput& input) : input_(input), repository_(input.location) {}

  const std::optional<archive::Meta>& state() const { return meta_; }

  Result<std::string> build() {
    DK_ASSIGN(scratch_, Scratch::make());
    DK_ASSIGN(backup_, fetch_backup_state(repository_, input_.location, input_.timeline, {}));
    std::string source = backup_.source;
    DK_ASSIGN(const auto contents, archive::decode(backup_.file));
    meta_ = contents.meta;
    // The state of an idle cluster stays current after its last change.
    meta_->time = std::max(meta_->time, backup_.chosen.end().time);
    if (!meta_->written_by.empty()) source += " (written by " + meta_->written_by + ")";
    for (const auto& [key, count] : contents.secrets) secrets_ += count;
    return fmt::format("index {} of {}, from {} ({})", meta_->index, source,
                       to_seconds_text(meta_->time),
                       relative_time(meta_->time, system_clock().wall()));
  }

  Result<std::string> check() {
    DK_ASSIGN(const auto verified, archive::verify(backup_.file, {}, archive::Depth::Invariants));
    // The warnings are about jobs that would never run.
    for (const auto* found :
         {&verified.report.problems, &verified.violations, &verified.report.warnings}) {
      if (!found->empty()) return fail(ErrorCode::Corrupt, joined(*found, "; "));
    }
    return count_text(meta_->jobs, "job") + " and " + count_text(meta_->executions, "execution") +
           " are consistent";
  }

  Result<std::string> decrypt() {
    DK_ASSIGN(const DrillKeys keys, input_.read_keys());
    DK_TRY(check_kit(keys));
    if (secrets_ > 0 && keys.secrets.is_empty()) {
      return invalid("the state has " + count_text(secrets_, "secret") +
                     ". Add --recovery-kit or --secrets-key-file");
    }
    DK_ASSIGN(const auto problem, check_secrets(backup_.file, keys.secrets));
    if (!problem.empty()) return fail(ErrorCode::Conflict, problem);
    std::string text = "decrypted " + count_text(secrets_, "secret");
    if (meta_->key_generation == 0)
      return keys.kit ? text + "; the backup does not record which kit is current" : text;
    if (keys.kit) return text + "; the recovery kit is current";
    return text + "; to prove your recovery kit too, add --recovery-kit";
  }

  Result<std::string> restore() {
    DK_TRY(archive::make_cluster(backup_.file, scratch_->path() / "data", "drill", system_clock(),
                                 archive::Jobs::AsTheyWere));
    return "created the data directory of a new cluster";
  }

  Result<std::string> schedule() {
    DK_ASSIGN(const auto store, store::Store::open(scratch_->path() / "data" / "store"));
    const Instant now = system_clock().wall();
    DK_ASSIGN(const auto trial,
              simulate::run_trial(*store, now, now + kDrillHorizon, TimeZone::local()));
    std::string text = count_text(trial.runs, "virtual run") + " of " +
                       count_text(trial.jobs, "job") + " in the next 24 hours";
    if (trial.shortened_jobs == 0) return text;
    return text + fmt::format(", with at most {} scheduled times of each", trial.times_per_job);
  }

  Result<std::string> replay_history() {
    scratch_.reset();
    backup_.scratch.reset();
    if (backup_.timelines.empty()) return "a snapshot has no earlier moments";
    DK_TRY(check_spare_snapshot());
    const Duration deadline = system_clock().steady() + kDrillHistoryTime;
    std::size_t replayed = 0, left = 0, gaps = 0;
    for (auto timeline = backup_.timelines.rbegin(); timeline != backup_.timelines.rend();
         ++timeline) {
      // What a copy has left behind is no part of this cluster's past.
      if (backup_.chosen.lineage.find(timeline->writer().tenure) == nullptr) continue;
      if (timeline->bases.empty()) DK_TRY(archive::find_range(*timeline, {}));
      for (std::size_t chain = timeline->bases.size(); chain-- > 0;) {
        if (system_clock().steady() > deadline) {
          ++left;
          continue;
        }
        const auto report = archive::replay_chain(repository_, *timeline, chain);
        if (!report.problems.empty() && has_expired(*timeline, timeline->bases[chain])) break;
        if (!report.problems.empty()) return fail(ErrorCode::Corrupt, report.problems.front());
        gaps += report.warnings.size();
        ++replayed;
      }
    }
    std::string text = "replayed " + count_text(replayed, "chain");
    if (gaps > 0) text += ", with " + count_text(gaps, "gap") + " that the leader recorded";
    if (left > 0) text += "; `dkron snapshot verify` checks the " + count_text(left, "older one");
    return text;
  }

 private:
  // Any other error may only mean that the leader has deleted it since the listing.
  Result<void> check_spare_snapshot() const {
    if (backup_.spare_snapshot.empty()) return {};
    const auto read =
        SnapshotLocation::fetch(backup_.spare_snapshot).and_then([](const SnapshotLocation& found) {
          return archive::decode(found.file());
        });
    if (read || read.error().code != ErrorCode::Corrupt) return {};
    return fail(ErrorCode::Corrupt,
                "the newest automatic snapshot is damaged: " + read.error().message);
  }

  Result<void> check_kit(const DrillKeys& keys) const {
    const char* advice = "Run `dkron recovery-kit save` and `dkron recovery-kit confirm`";
    if (keys.server && !trust::is_kit_confirmed(*keys.server) &&
        std::ranges::any_of(keys.server->keys(), &trust::Key::is_in_kit))
      return invalid(
          fmt::format("the saved recovery kit is from before a key rotation. {}", advice));
    if (!keys.kit) return {};
    DK_ASSIGN(const bool lacks_ca, lacks_authority(backup_.file, *keys.kit));
    if (!lacks_ca && trust::key_generation(*keys.kit) >= meta_->key_generation) return {};
    return invalid(fmt::format(
        "the recovery kit is outdated by a key rotation, or is from another cluster. {}", advice));
  }

  // Whether the leader has deleted the chain during the drill. It deletes the oldest base first.
  bool has_expired(const archive::Timeline& timeline, const archive::BackupFile& base) {
    const auto folder = archive::list_folder(repository_, timeline.id);
    if (!folder) return false;
    const auto bases = archive::timeline_of(repository_, *folder, timeline.lineage).bases;
    return !bases.empty() && bases.front().last > base.last;
  }

  const DrillInput& input_;
  archive::Repository repository_;
  std::unique_ptr<Scratch> scratch_;
  BackupState backup_;
  std::optional<archive::Meta> meta_;
  std::uint64_t secrets_ = 0;
};

struct DrillStepKind {
  const char* name;
  Result<std::string> (Drill::*run)();
  const char* failure;
  bool is_needed_later;
};

constexpr auto kDrillSteps = std::to_array<DrillStepKind>({
    {"build", &Drill::build, "the latest state cannot be built", true},
    {"check", &Drill::check, "the state is inconsistent, or has a job that cannot be scheduled",
     true},
    {"secrets", &Drill::decrypt, "the keys or the recovery kit are missing, wrong or outdated",
     false},
    {"restore", &Drill::restore, "the state cannot be restored as a new cluster", true},
    {"schedule", &Drill::schedule, "the restored cluster fails to schedule its jobs", false},
    {"history", &Drill::replay_history, "a part of the backup is damaged", false},
});

}  // namespace

DrillReport run_drill(const DrillInput& input,
                      const std::function<void(const DrillStep&)>& on_step) {
  Drill drill(input);
  DrillReport report;
  for (const DrillStepKind& kind : kDrillSteps) {
    const Duration began = system_clock().steady();
    const auto result = std::invoke(kind.run, drill);
    report.steps.push_back({kind.name, system_clock().steady() - began, result});
    on_step(report.steps.back());
    if (result) continue;
    if (report.failure.empty()) report.failure = kind.failure;
    if (kind.is_needed_later) break;
  }
  report.state = drill.state();
  return report;
}

}  // namespace dkron::cli
