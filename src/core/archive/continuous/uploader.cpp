#include "core/archive/continuous/uploader.h"

#include <pthread.h>

#include <algorithm>
#include <condition_variable>

#include "core/archive/continuous/chain_files.h"
#include "lib/base/log.h"
#include "lib/base/scratch.h"
#include "lib/base/try.h"

namespace dkron::archive {
namespace {

constexpr Duration kIdleHeadInterval = seconds(30);
constexpr Duration kUploadOverdue = seconds(30);
constexpr Duration kBaseInterval = hours(6);
constexpr Duration kUpkeepInterval = hours(1);
constexpr Duration kUpkeepBackoffLimit = minutes(5);
constexpr Duration kLastUploadLimit = seconds(3);
constexpr Duration kUploadCancelLimit = milliseconds(1500);

// What the threads know about one period of leadership. Uploader::Shared::mutex guards it.
struct UploadTenure {
  const TimelineId id;
  LogPosition head;  // What is uploaded.
  Duration uploaded_at;
  const Instant began_at = head.time;
  bool has_head = false;
  bool has_ended = false;
  std::uint64_t unbroken_from = 0;  // Segments lead from this index to the head.
  std::optional<std::vector<RestorableRange>> listed{};
  bool wants_upload = true;
  bool wants_upkeep = false;
  int upload_failures = 0;
  std::string upload_error{};
  std::string upkeep_error{};
  std::string damage{};  // Why expired files are kept.
  std::optional<Instant> lost_at{};
};

// A head that is missing or damaged has index 0.
Result<LogPosition> find_stored_head(Repository& repository, const TimelineId& id) {
  const auto stored = read_head(repository, id);
  if (!stored && stored.error().code != ErrorCode::Corrupt) {
    // Under some bucket policies, S3 reports a missing object as forbidden.
    DK_ASSIGN(const auto names, repository.list(id.name()));
    if (std::ranges::count(names, "head") > 0) return fail(stored.error());
  }
  return stored.value_or(LogPosition());
}

void note_backup_result(const Result<void>& result, std::string* error) {
  if (!result && error->empty())
    log::warning("backup: The continuous backup failed; retrying", {{"error", result.error()}});
  if (result && !error->empty()) log::info("backup: The continuous backup works again");
  *error = result ? "" : result.error().message;
}

}  // namespace

struct Uploader::Shared {
  void upload_loop();
  Result<void> upload(Repository& repository, UploadTenure& own);
  void upkeep_loop();
  Result<void> upkeep(Repository& repository, UploadTenure& own);
  Result<Timeline> survey(Repository& repository, UploadTenure& own);
  Result<void> add_base(Repository& repository, UploadTenure& own);
  Result<void> prune(Repository& repository, UploadTenure& own, const Timeline& timeline);
  Result<void> verify_base(Repository& repository, const Timeline& timeline, Instant cutoff) const;
  Duration base_interval() const { return std::min(kBaseInterval, settings.retention / 2); }
  template <class Action>
  auto locked(Action action) {
    const std::lock_guard lock(mutex);
    changed.notify_all();
    return action();
  }

  const Settings settings;
  const store::Store& store;  // Used under store_mutex, and never once is_canceled is set.
  const std::shared_ptr<EntryBuffer> entries;
  const Clock& clock = system_clock();
  std::mutex store_mutex{};
  std::atomic<bool> is_canceled{false};
  Duration head_written_at{0};  // Only for the thread that uploads segments.

  std::mutex mutex{};  // Never held during I/O.
  std::condition_variable changed{};
  std::shared_ptr<UploadTenure> tenure{};  // Null after the last upload of a leadership.
  std::size_t finished_threads = 0;
};

// ---- Segments

void Uploader::Shared::upload_loop() {
  Repository repository(settings.location, settings.staging, &is_canceled);
  std::unique_lock lock(mutex);
  for (Duration began = clock.steady(); !is_canceled;) {
    changed.wait_for(lock, began + settings.interval - clock.steady(),
                     [this] { return is_canceled || (tenure && tenure->wants_upload); });
    began = clock.steady();
    const auto own = tenure;
    if (own == nullptr || is_canceled) continue;
    own->wants_upload = false;
    const bool is_last = own->has_ended;
    lock.unlock();
    const auto uploaded = upload(repository, *own);
    lock.lock();
    if (!own->has_ended) note_backup_result(uploaded, &own->upload_error);
    own->upload_failures = uploaded ? 0 : own->upload_failures + 1;
    if (is_last && tenure == own) tenure.reset();
    changed.notify_all();
  }
}

// Only this thread changes the head, so it can read it without the mutex.
Result<void> Uploader::Shared::upload(Repository& repository, UploadTenure& own) {
  LogPosition head = own.head;
  if (!own.has_head) {
    DK_ASSIGN(head, find_stored_head(repository, own.id));
  }
  for (bool has_more = true; has_more && !is_canceled;) {
    EntryBuffer::Slice slice = entries->after(head.index);
    // A deposed leader cannot tell that nothing has changed since its last entry.
    if (locked([&] { return own.has_ended; })) {
      if (slice.entries.empty()) return {};
      slice.end = slice.entries.back()->position;
    }
    const bool writes_head = !own.has_head || slice.end.index != head.index ||
                             clock.steady() - head_written_at >= kIdleHeadInterval;
    if (writes_head && own.has_head) {
      // Writing would hide that the folder was deleted, or that its volume was exchanged.
      DK_ASSIGN(const auto stored, find_stored_head(repository, own.id));
      if (stored.index < head.index) locked([&] { own.wants_upkeep = true; });
    }
    DK_TRY(append_slice(repository, own.id, head, slice));
    if (writes_head) {
      DK_TRY(write_head(repository, own.id, slice.end));
      head_written_at = clock.steady();
    }
    const bool has_gap = slice.start.index != head.index;
    if (has_gap && head.index != 0) {
      log::warning(
          "backup: The continuous backup has a gap, because this server no longer has some changes",
          {{"after_index", head.index}, {"until_index", slice.start.index}});
    }
    head = slice.end;
    has_more = slice.has_more;
    locked([&] {
      if (has_gap || !own.has_head) {
        own.unbroken_from = slice.start.index;
        own.wants_upkeep = true;
      }
      own.head = head;
      own.has_head = true;
      if (!has_more) own.uploaded_at = clock.steady();
    });
  }
  return {};
}

// ---- Bases and retention

void Uploader::Shared::upkeep_loop() {
  Repository repository(settings.location, settings.staging, &is_canceled);
  const Duration interval = std::min(kUpkeepInterval, base_interval());
  std::unique_lock lock(mutex);
  for (Duration backoff{0}; !is_canceled;) {
    changed.wait_for(lock, backoff > Duration(0) ? backoff : interval,
                     [this] { return is_canceled || (tenure && tenure->wants_upkeep); });
    const auto own = tenure;
    if (own == nullptr) continue;
    own->wants_upkeep = false;
    if (own->has_ended || !own->has_head || own->upload_failures > 0) {
      backoff = settings.interval;
      continue;
    }
    lock.unlock();
    const auto done = upkeep(repository, *own);
    lock.lock();
    if (!own->has_ended) note_backup_result(done, &own->upkeep_error);
    backoff = done ? Duration(0) : std::min(2 * backoff + settings.interval, kUpkeepBackoffLimit);
  }
}

// The ranges come from a listing, so that a file that was lost is noticed before a restore needs
// it.
Result<Timeline> Uploader::Shared::survey(Repository& repository, UploadTenure& own) {
  const std::uint64_t uploaded = locked([&] { return own.head.index; });
  DK_ASSIGN(auto timeline, read_timeline(repository, own.id));
  auto ranges = timeline.ranges();
  if (ranges.size() > BackupStatus::kRangesLimit)
    ranges.erase(ranges.begin(), ranges.end() - BackupStatus::kRangesLimit);
  std::unique_lock lock(mutex);
  const bool is_lost = own.listed && !own.listed->empty() && ranges.empty();
  if (is_lost) own.lost_at = clock.wall();
  own.unbroken_from = std::max(own.unbroken_from, uploaded);
  own.listed = std::move(ranges);
  lock.unlock();
  if (is_lost) {
    log::warning(
        "backup: The continuous backup has disappeared, so earlier moments cannot be restored",
        {{"folder", repository.path_of(own.id.name())}});
  }
  return timeline;
}

Result<void> Uploader::Shared::upkeep(Repository& repository, UploadTenure& own) {
  DK_ASSIGN(auto timeline, survey(repository, own));
  // Before the new base, which may need the space. Failing to delete harms no restore.
  if (const auto pruned = prune(repository, own, timeline); !pruned && !is_canceled)
    log::warning("backup: Could not delete expired files", {{"error", pruned.error()}});
  const auto ranges = timeline.ranges();
  if (!ranges.empty() && ranges.back().last_index >= locked([&] { return own.unbroken_from; })) {
    const BackupFile& base = timeline.bases.back();
    const bool is_recent = std::chrono::abs(clock.wall() - base.time) < base_interval();
    if (is_recent || base.last == entries->last_index()) return {};
  }
  DK_TRY(add_base(repository, own));
  DK_TRY(survey(repository, own));
  return {};
}

Result<void> Uploader::Shared::add_base(Repository& repository, UploadTenure& own) {
  std::unique_lock store_lock(store_mutex);
  if (is_canceled) return {};
  DK_TRY(make_directories(settings.staging));
  remove_abandoned(settings.staging);
  DK_ASSIGN(const auto scratch, Scratch::make(settings.staging));
  const Path file = scratch->path() / "base";
  DK_ASSIGN(const auto base, write_base(store, clock, own.id, file, is_canceled));
  store_lock.unlock();

  // A base that is ahead of the segments would look like a gap.
  std::unique_lock lock(mutex);
  own.wants_upload |= own.head.index < base.last;
  changed.notify_all();
  changed.wait(lock, [&] { return own.has_ended || own.head.index >= base.last; });
  if (own.head.index < base.last) return {};
  lock.unlock();
  DK_TRY(repository.put_file(own.id.name_of(base, "base"), file));
  log::info("backup: Saved a base of the continuous backup", {{"index", base.last}});
  return {};
}

Result<void> Uploader::Shared::verify_base(Repository& repository, const Timeline& timeline,
                                           Instant cutoff) const {
  const BackupFile* base = timeline.base_at(cutoff);
  if (base == nullptr) return {};
  return repository.read(timeline.id.name_of(*base, "base"), [this](auto, auto) -> Result<void> {
    if (is_canceled) return fail(ErrorCode::Canceled, "the server is shutting down");
    return {};
  });
}

Result<void> Uploader::Shared::prune(Repository& repository, UploadTenure& own,
                                     const Timeline& timeline) {
  const Instant cutoff = clock.wall() - settings.retention;
  std::vector<std::string> expired;
  std::string damage;
  // Files expire only if the base that takes their place is intact.
  const auto expire = [&](const std::vector<std::string>& names,
                          const Timeline& kept) -> Result<void> {
    if (names.empty()) return {};
    auto verified = verify_base(repository, kept, cutoff);
    if (verified) expired.insert(expired.end(), names.begin(), names.end());
    if (verified || verified.error().code != ErrorCode::Corrupt) return verified;
    log::warning("backup: Keeping expired files, because a base is damaged",
                 {{"error", verified.error()}});
    damage = verified.error().message + "; delete this damaged base";
    return {};
  };
  DK_TRY(expire(timeline.expired_files(cutoff), timeline));
  DK_ASSIGN(const auto ids, list_timelines(repository));
  for (const TimelineId& id : ids) {
    if (timeline.bases.empty()) break;
    if (id.cluster_id != own.id.cluster_id || id.epoch >= own.id.epoch) continue;
    DK_ASSIGN(const auto earlier, read_timeline(repository, id));
    const bool is_over = std::max(earlier.end().time, timeline.bases.front().time) < cutoff;
    auto names = is_over ? earlier.files_before(UINT64_MAX) : earlier.expired_files(cutoff);
    if (is_over) names.push_back(id.name() + "/head");
    DK_TRY(expire(names, is_over ? timeline : earlier));
  }
  locked([&] { own.damage = damage; });
  for (const std::string& name : expired) {
    if (locked([&] { return own.has_ended; })) return {};
    DK_TRY(repository.remove(name));
  }
  if (expired.empty()) return {};
  log::info("backup: Deleted expired files", {{"files", expired.size()}});
  DK_TRY(survey(repository, own));
  return {};
}

// ---- The main loop's side

Uploader::Uploader(Settings settings, const store::Store& store,
                   std::shared_ptr<EntryBuffer> entries)
    : shared_(new Shared{std::move(settings), store, std::move(entries)}) {
  for (const auto loop : {&Shared::upload_loop, &Shared::upkeep_loop}) {
    threads_.emplace_back([shared = shared_, loop] {
      ::pthread_setname_np(::pthread_self(), "backup");
      std::invoke(loop, shared);
      shared->locked([&] { ++shared->finished_threads; });
    });
  }
}

Uploader::~Uploader() {
  stop();
  Shared& shared = *shared_;
  std::unique_lock lock(shared.mutex);
  const Duration overdue = shared.clock.steady() - 2 * shared.settings.interval;
  shared.changed.wait_for(lock, kLastUploadLimit, [&] {
    return shared.tenure == nullptr || shared.tenure->uploaded_at < overdue;
  });
  shared.is_canceled = true;
  shared.changed.notify_all();
  const bool have_finished = shared.changed.wait_for(
      lock, kUploadCancelLimit, [&] { return shared.finished_threads == threads_.size(); });
  lock.unlock();
  for (std::thread& thread : threads_) have_finished ? thread.join() : thread.detach();
  const std::lock_guard store_is_released(shared.store_mutex);
}

void Uploader::start(const TimelineId& id) {
  stop();
  const UploadTenure tenure{id, {.time = shared_->clock.wall()}, shared_->clock.steady()};
  shared_->locked([&] { shared_->tenure = std::make_shared<UploadTenure>(tenure); });
}

void Uploader::stop() {
  shared_->locked([&tenure = shared_->tenure] {
    if (tenure != nullptr) tenure->has_ended = tenure->wants_upload = true;
  });
}

EntryBuffer& Uploader::entries() {
  return *shared_->entries;
}

std::optional<Instant> Uploader::lost_at() const {
  const std::lock_guard lock(shared_->mutex);
  return shared_->tenure == nullptr ? std::nullopt : shared_->tenure->lost_at;
}

BackupStatus Uploader::status() const {
  BackupStatus status{shared_->settings.location};
  const Instant now = shared_->clock.wall();
  const std::uint64_t applied = shared_->entries->last_index();
  const std::lock_guard lock(shared_->mutex);
  if (shared_->tenure == nullptr) return status;
  const UploadTenure& own = *shared_->tenure;
  Instant safe_until = own.head.index >= applied ? now : own.head.time;
  if (own.listed) status.ranges = *own.listed;
  if (!status.ranges.empty()) {
    RestorableRange& last = status.ranges.back();
    if (last.last_index >= own.unbroken_from) {
      last.last_index = std::max(last.last_index, own.head.index);
      last.until = std::max(last.until, safe_until);
    }
    safe_until = last.until;
  } else if (own.listed) {
    safe_until = own.began_at;
  }
  status.lag = std::max(now - safe_until, Duration(0));
  status.problem = own.upload_failures > 1 ? own.upload_error : own.upkeep_error;
  if (status.problem.empty() && shared_->clock.steady() - own.uploaded_at > kUploadOverdue)
    status.problem = "the uploads to " + status.location + " are more than 30s behind";
  if (status.problem.empty()) status.problem = own.damage;
  return status;
}

}  // namespace dkron::archive
