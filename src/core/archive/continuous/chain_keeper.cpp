#include "core/archive/continuous/chain_keeper.h"

#include <algorithm>

#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "lib/base/scratch.h"
#include "lib/base/try.h"

namespace dkron::archive {
namespace {

constexpr Duration kUploadOverdue = seconds(30);
constexpr Duration kBaseInterval = hours(6);
constexpr Duration kMaintenanceInterval = hours(1);
constexpr Duration kMaintenanceBackoffLimit = minutes(5);
constexpr Duration kOtherWriterInterval = seconds(30);
// While it follows another writer, the leader spends at most this share of its time on listings.
constexpr int kListingShare = 20;
constexpr std::size_t kSegmentsReadBack = 100;

}  // namespace

ChainKeeper::ChainKeeper(BackupSettings settings, const BackupSource& source, const WriterId& id)
    : settings_(std::move(settings)),
      source_(source),
      id_(id),
      began_at_(source.clock.wall()),
      segments_(source, id),
      timeline_(id.folder.name()) {}

Duration ChainKeeper::base_interval() const {
  return std::min(kBaseInterval, settings_.retention / 2);
}

void ChainKeeper::upload(Repository& repository) {
  if (!segments_.upload(repository) || segments_.has_ended()) return;
  if (watch_writers(repository)) return;
  // The survey reports the error if it persists.
  const std::lock_guard lock(mutex_);
  maintain_at_ = std::min(maintain_at_, source_.clock.steady() + kOtherWriterInterval);
}

// The writers from before this tenure are left to the first survey.
Result<void> ChainKeeper::watch_writers(Repository& repository) {
  DK_ASSIGN(const auto writers, list_writers(repository));
  DK_ASSIGN(const auto lineage, source_.store.read(state::Lineage::read));
  const auto seen = std::exchange(seen_writers_, writers);
  if (!seen || writers == *seen) return {};
  const std::lock_guard lock(mutex_);
  maintain_at_ = Duration(0);
  for (const WriterId& writer : writers) {
    if (seen->contains(writer) || writer.tenure == 0 || lineage.find(writer.tenure) != nullptr)
      continue;
    new_writer_ = {.name = writer.name(), .wrote_at = source_.clock.wall()};
    needs_entry_ = true;
  }
  return {};
}

bool ChainKeeper::needs_maintenance() const {
  const SegmentWriter::Progress progress = segments_.progress();
  if (segments_.has_ended() || progress.breaks == 0 || progress.failures > 0) return false;
  const std::lock_guard lock(mutex_);
  return progress.breaks != handled_breaks_ || source_.clock.steady() >= maintain_at_;
}

void ChainKeeper::maintain(Repository& repository) {
  const std::uint64_t breaks = segments_.progress().breaks;
  DK_ASSERT(breaks > 0);
  const Duration began = source_.clock.steady();
  std::unique_lock lock(mutex_);
  handled_breaks_ = breaks;
  maintain_at_ = Duration::max();
  lock.unlock();
  const auto done = maintain_chains(repository);
  lock.lock();
  if (!segments_.has_ended()) note_backup_result(done, &error_);
  const Duration now = source_.clock.steady();
  backoff_ = done && failed_deletions_ != 1
                 ? Duration(0)
                 : std::min(2 * backoff_ + settings_.interval, kMaintenanceBackoffLimit);
  Duration delay = std::min(kMaintenanceInterval, base_interval());
  if (new_writer_ || !other_writers_.empty())
    delay = std::min(delay, std::max(kOtherWriterInterval, kListingShare * (now - began)));
  maintain_at_ = std::min(maintain_at_, now + (backoff_ > Duration(0) ? backoff_ : delay));
}

Result<void> ChainKeeper::maintain_chains(Repository& repository) {
  DK_ASSIGN(const auto found, survey(repository));
  // Before the new base, which may need the space. Failing to delete harms no restore.
  const auto pruned = prune(repository, found);
  if (!pruned && !source_.store.canceled())
    log::warning("backup: Could not delete expired files", {{"error", pruned.error()}});
  {
    const std::lock_guard lock(mutex_);
    failed_deletions_ = pruned ? 0 : failed_deletions_ + 1;
    deletion_error_ = failed_deletions_ > 1 ? pruned.error().message : "";
  }
  if (!needs_base(found.own)) return {};
  DK_TRY(add_base(repository));
  DK_TRY(survey(repository));
  return {};
}

// The ranges come from a listing, so that a file that was lost is noticed before a restore needs
// it.
Result<BackupSurvey> ChainKeeper::survey(Repository& repository) {
  const std::uint64_t uploaded = segments_.progress().head.index;
  DK_ASSIGN(auto writers, list_writers(repository));
  DK_ASSIGN(const auto folder, list_folder(repository, id_.folder));
  DK_ASSIGN(const auto lineage, source_.store.read(state::Lineage::read));
  if (lineage.current().id() != id_.tenure) {
    segments_.end();
    return fail(ErrorCode::Canceled, "this server no longer leads");
  }
  if (!folder.lineages.contains(id_.tenure))
    DK_TRY(write_lineage(repository, id_.lineage_file(), lineage));
  if (!writers.contains(id_)) DK_TRY(write_lineage(repository, id_.announcement(), lineage));

  BackupSurvey found{timeline_of(repository, folder, lineage), {}, std::move(writers)};
  DK_ASSIGN(found.others, timelines_in(repository, folder));
  std::erase_if(found.others, [&](const Timeline& other) { return found.own.includes(other); });
  for (const WriterId& writer : found.writers) {
    if (writer.tenure != 0 || writer.folder == id_.folder) continue;
    // The folder of another cluster may belong to another user, and must not stop this backup.
    auto others = read_timelines(repository, {writer.folder});
    if (others) std::ranges::move(*others, std::back_inserter(found.others));
    found.is_complete &= others.has_value();
  }
  DK_ASSIGN(auto damaged, check_links(repository, &found.own, kSegmentsReadBack, damaged_));
  for (const auto& [name, error] : damaged) {
    if (!damaged_.contains(name)) log::warning("backup: A segment is damaged", {{"error", error}});
  }
  damaged_ = std::move(damaged);
  record(found, uploaded);
  return found;
}

void ChainKeeper::record(const BackupSurvey& survey, std::uint64_t uploaded) {
  const Instant now = source_.clock.wall();
  auto ranges = survey.own.ranges();
  if (ranges.size() > BackupStatus::kRangesLimit)
    ranges.erase(ranges.begin(), ranges.end() - BackupStatus::kRangesLimit);
  std::vector<OtherWriter> others;
  bool looks_finished = false;
  for (const Timeline& other : survey.others) {
    const Instant end = other.end().time;
    if (end <= survey.own.began_at()) continue;
    others.push_back(
        {other.name(), other.written_by(), end, std::chrono::abs(now - end) < kWriterSilence});
    looks_finished |= other.includes(survey.own);
  }
  const std::lock_guard lock(mutex_);
  if (listed_ && !listed_->empty() && ranges.empty()) {
    lost_at_ = now;
    log::warning(
        "backup: The continuous backup has disappeared, so earlier moments cannot be restored",
        {{"location", settings_.location}});
  }
  listed_ = std::move(ranges);
  listed_until_ = uploaded;
  timeline_ = survey.own.name();
  if (survey.is_complete || !others.empty()) other_writers_ = std::move(others);
  needs_entry_ |= looks_finished;
  if (new_writer_ && (now - new_writer_->wrote_at >= kWriterSilence ||
                      std::ranges::any_of(other_writers_, &OtherWriter::is_active)))
    new_writer_.reset();
}

Result<void> ChainKeeper::prune(Repository& repository, const BackupSurvey& found) {
  DK_ASSIGN(const auto expired, find_expired(repository, found, source_.clock.wall(),
                                             settings_.retention, source_.store.canceled()));
  {
    const std::lock_guard lock(mutex_);
    damage_ = expired.damage;
    if (expired.retry_after)
      maintain_at_ = std::min(maintain_at_, source_.clock.steady() + *expired.retry_after);
  }
  Result<void> removed;
  std::size_t count = 0;
  for (const std::string& name : expired.names) {
    if (segments_.has_ended()) return {};
    removed = repository.remove(name);
    if (!removed) break;
    ++count;
  }
  if (count == 0) return removed;
  log::info("backup: Deleted expired files", {{"files", count}});
  DK_TRY(survey(repository));
  return removed;
}

bool ChainKeeper::needs_base(const Timeline& timeline) const {
  const auto ranges = timeline.ranges();
  const std::uint64_t unbroken_from = segments_.progress().unbroken_from;
  std::unique_lock lock(mutex_);
  if (ranges.empty() || ranges.back().last_index < std::max(unbroken_from, listed_until_))
    return true;
  lock.unlock();
  const BackupFile& base = timeline.bases.back();
  // A base that it shares with another history could expire there, and one of format 1 could be
  // that of a copy.
  if (base.tenure != id_.tenure &&
      (base.tenure == 0 || timeline.shares_folder || timeline.lineage.current().is_copy()))
    return true;
  const bool is_recent = std::chrono::abs(source_.clock.wall() - base.time) < base_interval();
  return !is_recent && base.last != source_.entries.last_index();
}

Result<void> ChainKeeper::add_base(Repository& repository) {
  std::unique_ptr<Scratch> scratch;
  const auto stage = [&](const store::Reader& rows) -> Result<BackupFile> {
    const Instant now = source_.clock.wall();
    DK_TRY(make_directories(settings_.staging));
    remove_abandoned(settings_.staging);
    DK_ASSIGN(scratch, Scratch::make(settings_.staging));
    return write_base(rows, now, id_, scratch->path() / "base", source_.store.canceled());
  };
  DK_ASSIGN(const auto base, source_.store.read(stage));
  // A base that is ahead of the segments would look like a gap, or belong to the next tenure.
  DK_TRY(segments_.upload(repository));
  if (segments_.progress().head.index < base.last)
    return fail(ErrorCode::Unavailable, "the segments have not reached the new base");
  DK_TRY(repository.put_file(id_.folder.name_of(base), scratch->path() / "base"));
  log::info("backup: Saved a base of the continuous backup", {{"index", base.last}});
  return {};
}

BackupStatus ChainKeeper::status() const {
  BackupStatus status{settings_.location};
  const Instant now = source_.clock.wall();
  const std::uint64_t applied = source_.entries.last_index();
  const SegmentWriter::Progress progress = segments_.progress();
  const std::lock_guard lock(mutex_);
  status.timeline = timeline_;
  Instant safe_until = progress.head.index >= applied ? now : progress.head.time;
  if (listed_) status.ranges = *listed_;
  if (!status.ranges.empty()) {
    RestorableRange& last = status.ranges.back();
    if (last.last_index >= std::max(progress.unbroken_from, listed_until_)) {
      last.last_index = std::max(last.last_index, progress.head.index);
      last.until = std::max(last.until, safe_until);
    }
    safe_until = last.until;
  } else if (listed_) {
    safe_until = began_at_;
  }
  status.lag = std::max(now - safe_until, Duration(0));
  status.problem = progress.failures > 1 ? progress.error : error_;
  if (status.problem.empty() && source_.clock.steady() - progress.uploaded_at > kUploadOverdue)
    status.problem = "the uploads to " + status.location + " are more than 30s behind";
  if (status.problem.empty()) status.problem = damage_;
  return status;
}

LocationFacts ChainKeeper::location_facts() const {
  const std::lock_guard lock(mutex_);
  LocationFacts facts{other_writers_, deletion_error_};
  if (new_writer_) facts.other_writers.push_back(*new_writer_);
  return facts;
}

std::optional<Instant> ChainKeeper::lost_at() const {
  const std::lock_guard lock(mutex_);
  return lost_at_;
}

bool ChainKeeper::take_need_for_entry() {
  const std::lock_guard lock(mutex_);
  return std::exchange(needs_entry_, false);
}

}  // namespace dkron::archive
