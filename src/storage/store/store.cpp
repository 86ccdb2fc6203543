#include "storage/store/store.h"

#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/utilities/checkpoint.h>
#include <sys/stat.h>
#include <unistd.h>
#if __has_include(<rocksdb/advanced_cache.h>)  // From RocksDB 8, it defines the class Cache.
#include <rocksdb/advanced_cache.h>
#endif

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <condition_variable>
#include <mutex>

#include "lib/base/log.h"
#include "lib/base/time.h"
#include "storage/store/compaction_pace.h"
#include "storage/store/generations.h"
#include "storage/store/offline.h"
#include "storage/store/overlay.h"
#include "storage/store/rocks_options.h"
#include "storage/store/rocks_reads.h"
#include "storage/store/row_cache.h"

namespace dkron::store {
namespace {

// If earlier background work fails during Resume(), RocksDB 7 loses the flush that it has queued,
// and the next Resume() waits for that forever. So this lets all such work end first.
rocksdb::Status resume(rocksdb::DB* db) {
  if (auto paused = db->PauseBackgroundWork(); !paused.ok()) return paused;
  if (auto continued = db->ContinueBackgroundWork(); !continued.ok()) return continued;
  return db->Resume();
}

// A write is refused as incomplete if too many files wait for a compaction that has failed.
bool lacks_space(const rocksdb::Status& status) {
  return status.IsNoSpace() ||
         (status.IsIncomplete() && status.ToString().find("No space") != std::string::npos);
}

// The caches and the write buffers grow by one step for this many jobs.
constexpr std::size_t kJobsPerStep = 50'000;
constexpr std::size_t kBlockCacheStepBytes = std::size_t{16} << 20;
constexpr std::size_t kBlockCacheStepsLimit = 32;
// The block cache gives up as much as the row cache uses, but keeps this for indexes and filters.
constexpr std::size_t kReservedBlockCacheBytes = std::size_t{112} << 20;
constexpr std::uint64_t kCommitsPerCacheResize = 256;
// Enough for the definitions and states of small jobs.
constexpr std::size_t kJobRowsStepBytes = std::size_t{22} << 20;
constexpr std::size_t kJobRowsStepsLimit = 20;
constexpr std::size_t kOtherRowsBytes = std::size_t{8} << 20;
constexpr Duration kSpaceRecheck = milliseconds(200);
// Readers are done within milliseconds, snapshots within seconds.
constexpr Duration kCloseDeadline = seconds(30);

// The open database and the calls and snapshots that use it. A checkpoint takes its place only when
// nobody does; whoever asks meanwhile is refused. Thread-safe.
class Slot {
 public:
  class Pin {
   public:
    explicit Pin(Slot* slot) : slot_(slot) {}
    Pin(const Pin&) = delete;
    Pin& operator=(const Pin&) = delete;
    ~Pin() {
      if (slot_ != nullptr) slot_->unpin();
    }
    rocksdb::DB* get() const { return slot_ == nullptr ? nullptr : slot_->db_.get(); }

   private:
    Slot* slot_;
  };

  // Empty while the database is being replaced.
  Pin pin() {
    std::lock_guard lock(mutex_);
    if (is_closing_ || db_ == nullptr) return Pin(nullptr);
    ++pins_;
    return Pin(this);
  }

  void fill(rocksdb::DB* db) {
    std::lock_guard lock(mutex_);
    db_.reset(db);
    is_closing_ = false;
  }

  // False when somebody still reads at the deadline; then all stays as it was.
  bool close(Duration deadline) {
    std::unique_lock lock(mutex_);
    is_closing_ = true;
    if (!unpinned_.wait_for(lock, deadline, [this] { return pins_ == 0; })) {
      is_closing_ = false;
      return false;
    }
    db_.reset();
    return true;
  }

  // Whoever has a pin should let go of it.
  bool is_closing() const { return is_closing_; }

  // For the raft thread, which alone closes.
  rocksdb::DB* db() const { return db_.get(); }

 private:
  void unpin() {
    std::lock_guard lock(mutex_);
    if (--pins_ == 0) unpinned_.notify_all();
  }

  std::mutex mutex_;
  std::condition_variable unpinned_;
  std::unique_ptr<rocksdb::DB> db_;
  int pins_ = 0;
  std::atomic<bool> is_closing_{false};
};

std::unexpected<Error> being_replaced() {
  return fail(ErrorCode::Unavailable, "store: the database is being replaced by a snapshot");
}

// A scan may take minutes; it ends early when the database of `slot` is to be replaced, since the
// raft thread waits for that.
Result<void> scan_pinned(const Slot& slot, rocksdb::DB* db, const rocksdb::Snapshot* snapshot,
                         std::string_view from, std::string_view to, const Reader::Visitor& visit) {
  bool is_cut = false;
  auto scanned =
      scan_rows(db, snapshot, from, to, [&](std::string_view key, std::string_view value) {
        is_cut = slot.is_closing();
        return !is_cut && visit(key, value);
      });
  return is_cut ? being_replaced() : std::move(scanned);
}

// What is committed, at any time; outlives every database that it reads.
class LiveReader final : public Reader {
 public:
  LiveReader(Slot* slot, const RowCache& cache) : slot_(slot), cache_(cache) {}

  Result<std::optional<std::string>> get(std::string_view key) const override {
    const auto pin = slot_->pin();
    if (pin.get() == nullptr) return being_replaced();
    if (std::optional<std::string> row; cache_.find(key, &row)) return row;
    return get_row(pin.get(), nullptr, key);
  }
  Result<void> scan(std::string_view from, std::string_view to,
                    const Visitor& visit) const override {
    const auto pin = slot_->pin();
    return pin.get() == nullptr ? being_replaced()
                                : scan_pinned(*slot_, pin.get(), nullptr, from, to, visit);
  }

 private:
  Slot* slot_;
  const RowCache& cache_;
};

// Keeps the database from being replaced as long as it lives.
class SnapshotReader final : public Reader {
 public:
  explicit SnapshotReader(std::shared_ptr<Slot> slot)
      : slot_(std::move(slot)),
        pin_(slot_->pin()),
        snapshot_(pin_.get() == nullptr ? nullptr : pin_.get()->GetSnapshot()) {}
  ~SnapshotReader() override {
    if (snapshot_ != nullptr) pin_.get()->ReleaseSnapshot(snapshot_);
  }

  Result<std::optional<std::string>> get(std::string_view key) const override {
    return snapshot_ == nullptr ? being_replaced() : get_row(pin_.get(), snapshot_, key);
  }
  Result<void> scan(std::string_view from, std::string_view to,
                    const Visitor& visit) const override {
    return snapshot_ == nullptr ? being_replaced()
                                : scan_pinned(*slot_, pin_.get(), snapshot_, from, to, visit);
  }

 private:
  std::shared_ptr<Slot> slot_;
  Slot::Pin pin_;
  const rocksdb::Snapshot* snapshot_;
};

// What is committed; for the raft thread, which alone replaces the database, and without the costs
// of a pin.
class WriterReader final : public Reader {
 public:
  WriterReader(rocksdb::DB* db, RowCache& cache) : db_(db), cache_(cache) {}

  Result<std::optional<std::string>> get(std::string_view key) const override {
    Result<std::optional<std::string>> row;
    if (cache_.find(key, &*row)) return row;
    row = get_row(db_, nullptr, key);
    if (row) cache_.add(key, *row);
    return row;
  }
  Result<void> scan(std::string_view from, std::string_view to,
                    const Visitor& visit) const override {
    return scan_rows(db_, nullptr, from, to, visit);
  }

 private:
  rocksdb::DB* db_;
  RowCache& cache_;
};

struct DatabaseBatch {
  DatabaseBatch(rocksdb::DB* db, RowCache& cache) : reader(db, cache), changes(reader) {}

  rocksdb::WriteBatch to_write_batch() const {
    constexpr std::size_t kFramingBytes = 8;
    std::size_t bytes = 0;
    for (const auto& [key, value] : changes.changes())
      bytes += kFramingBytes + key.size() + (value ? value->size() : 0);
    rocksdb::WriteBatch batch(bytes);
    for (const auto& [key, value] : changes.changes()) {
      if (value) {
        batch.Put(rocksdb::Slice(key), rocksdb::Slice(*value));
      } else {
        batch.Delete(rocksdb::Slice(key));
      }
    }
    return batch;
  }

  WriterReader reader;
  Overlay changes;
};

std::vector<std::string> names_in(const Path& directory) {
  std::vector<std::string> names;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(directory, error)) {
    names.push_back(entry.path().filename().string());
  }
  return names;
}

class RocksStore final : public Store {
 public:
  explicit RocksStore(Path directory)
      : directory_(std::move(directory)),
        slot_(std::make_shared<Slot>()),
        reader_(slot_.get(), row_cache_) {}

  Result<void> open_database() {
    rocksdb::DB* db = nullptr;
    auto options = database_options(block_cache_);
    pace_compactions(pace_, &options);
    const auto status = rocksdb::DB::Open(options, database_path().string(), &db);
    if (status.IsNoSpace()) {
      return fail(ErrorCode::Unavailable,
                  "the store in " + directory_.string() +
                      " cannot open, because its disk is full. Nothing is lost; free some space "
                      "outside of the data directory, and start the server again");
    }
    if (!status.ok()) return failure(status);
    row_cache_.clear();
    slot_->fill(db);
    buffer_steps_ = 1;
    batch_ = std::make_unique<DatabaseBatch>(db, row_cache_);
    return {};
  }

  const Reader& reader() const override { return reader_; }
  std::unique_ptr<Reader> snapshot() const override {
    return std::make_unique<SnapshotReader>(slot_);
  }
  Batch& batch() override { return batch_->changes; }

  Result<void> commit() override {
    grow_write_buffer();
    pace_->note_write();
    if (++commits_ % kCommitsPerCacheResize == 0) resize_block_cache();
    rocksdb::WriteBatch batch = batch_->to_write_batch();
    rocksdb::Status status;
    row_cache_.write_through(batch_->changes, [&] {
      status = write(&batch);
      if (lacks_space(status)) status = write_when_there_is_space(&batch, status);
      return status.ok();
    });
    batch_->changes.clear();
    if (!status.ok()) return failure(status);
    return {};
  }
  bool is_out_of_space() const override { return is_out_of_space_; }
  void stop_waiting() override {
    {
      std::lock_guard lock(mutex_);
      is_stopping_ = true;
    }
    wake_.notify_all();
  }
  void discard() override { batch_->changes.clear(); }

  Result<void> flush() override {
    auto status = slot_->db()->Flush(rocksdb::FlushOptions());
    if (status.IsNoSpace() && resume(slot_->db()).ok())
      status = slot_->db()->Flush(rocksdb::FlushOptions());
    if (!status.ok()) return failure(status);
    return {};
  }

  Result<Checkpoint> make_checkpoint(const std::string& name) override {
    if (auto flushed = flush(); !flushed) return fail(flushed.error());
    remove_checkpoint(name);
    if (auto made = make_directories(checkpoints_path()); !made) return fail(made.error());
    rocksdb::Checkpoint* raw = nullptr;
    auto status = rocksdb::Checkpoint::Create(slot_->db(), &raw);
    if (!status.ok()) return failure(status);
    const std::unique_ptr<rocksdb::Checkpoint> maker(raw);
    status = maker->CreateCheckpoint((checkpoints_path() / name).string());
    if (!status.ok()) return failure(status);
    Checkpoint checkpoint{name, {}};
    std::error_code error;
    for (const auto& file : std::filesystem::directory_iterator(checkpoints_path() / name, error)) {
      checkpoint.files.push_back({file.path().filename().string(), file.file_size(error)});
    }
    if (error) return fail(ErrorCode::Io, "store: " + error.message());
    std::sort(checkpoint.files.begin(), checkpoint.files.end(),
              [](const auto& a, const auto& b) { return a.name < b.name; });
    if (auto synced = fsync_directory(checkpoints_path()); !synced) return fail(synced.error());
    return checkpoint;
  }

  std::vector<std::string> checkpoints() const override { return names_in(checkpoints_path()); }

  void remove_checkpoint(const std::string& name) override {
    std::error_code ignored;
    std::filesystem::remove_all(checkpoints_path() / name, ignored);
  }

  bool has_checkpoint(const Checkpoint& checkpoint) const override {
    const Path source = checkpoint_path(checkpoint.name);
    return !checkpoint.files.empty() &&
           std::all_of(checkpoint.files.begin(), checkpoint.files.end(), [&](const auto& file) {
             std::error_code error;
             return std::filesystem::file_size(source / file.name, error) == file.size_bytes &&
                    !error;
           });
  }

  Path checkpoint_path(const std::string& name) const override { return checkpoints_path() / name; }

  Result<Incoming> begin_incoming(const std::string& name) override {
    Incoming incoming{incoming_path() / name, {}};
    if (auto made = make_directories(incoming.directory); !made) return fail(made.error());
    for (const std::string& other : checkpoints()) {
      incoming.donors.push_back(checkpoint_path(other));
    }
    // Of earlier fetches the newest is kept, for the files that it shares with this one.
    std::vector<std::string> others = names_in(incoming_path());
    std::erase(others, name);
    std::sort(others.begin(), others.end(), [](const auto& a, const auto& b) {
      return a.size() != b.size() ? a.size() > b.size() : a > b;
    });
    for (std::size_t i = 0; i < others.size(); ++i) {
      std::error_code ignored;
      if (i > 0) std::filesystem::remove_all(incoming_path() / others[i], ignored);
    }
    if (!others.empty()) incoming.donors.push_back(incoming_path() / others[0]);
    incoming.donors.push_back(database_path());
    return incoming;
  }

  Result<void> finish_incoming(const std::string& name) override {
    if (auto made = make_directories(checkpoints_path()); !made) return made;
    remove_checkpoint(name);
    std::error_code error;
    std::filesystem::rename(incoming_path() / name, checkpoint_path(name), error);
    if (error) return fail(ErrorCode::Io, "store: checkpoint " + name + ": " + error.message());
    if (auto synced = fsync_directory(checkpoints_path()); !synced) return synced;
    discard_incoming();
    return {};
  }

  void discard_incoming() override {
    std::error_code ignored;
    std::filesystem::remove_all(incoming_path(), ignored);
  }

  Result<void> restore_checkpoint(const Checkpoint& checkpoint) override {
    const Path source = checkpoints_path() / checkpoint.name;
    for (const auto& file : checkpoint.files) {
      std::error_code error;
      const auto size = std::filesystem::file_size(source / file.name, error);
      if (error || size != file.size_bytes) {
        return fail(ErrorCode::Corrupt, "store: checkpoint " + checkpoint.name + ": file " +
                                            file.name +
                                            (error ? " is missing" : " has the wrong size"));
      }
    }
    if (checkpoint.files.empty()) {
      return fail(ErrorCode::Corrupt, "store: checkpoint " + checkpoint.name + " has no files");
    }
    if (auto staged = stage(checkpoint, source); !staged) return staged;
    return replace_database();
  }

  void size_cache_for(std::size_t jobs) override {
    const std::size_t steps = 1 + jobs / kJobsPerStep;
    if (steps_.exchange(steps) == steps) return;
    resize_block_cache();
    row_cache_.set_job_capacity(std::min(steps + 1, kJobRowsStepsLimit) * kJobRowsStepBytes);
  }

  std::uint64_t memory_bytes() const override {
    const auto pin = slot_->pin();
    if (pin.get() == nullptr) return 0;
    std::uint64_t total = row_cache_.size_bytes();
    for (const char* property :
         {"rocksdb.cur-size-all-mem-tables", "rocksdb.estimate-table-readers-mem",
          "rocksdb.block-cache-usage"}) {
      std::uint64_t value = 0;
      if (pin.get()->GetIntProperty(property, &value)) total += value;
    }
    return total;
  }

 private:
  void resize_block_cache() {
    const std::size_t bytes = std::min(steps_.load(), kBlockCacheStepsLimit) * kBlockCacheStepBytes;
    const std::size_t spare = bytes - std::min(bytes, kReservedBlockCacheBytes);
    block_cache_->SetCapacity(bytes - std::min(spare, row_cache_.size_bytes()));
  }

  // It never shrinks, because each change writes and syncs a file.
  void grow_write_buffer() {
    const std::size_t steps = std::min(steps_.load(), kWriteStepsLimit);
    if (steps <= buffer_steps_) return;
    buffer_steps_ = steps;
    const auto status = slot_->db()->SetOptions(write_options_for(steps));
    if (!status.ok())
      log::warning("store: Could not enlarge the write buffer", {{"error", status.ToString()}});
  }

  rocksdb::Status write(rocksdb::WriteBatch* batch) {
    rocksdb::WriteOptions options;
    options.disableWAL = true;
    return slot_->db()->Write(options, batch);
  }

  // RocksDB refuses writes once it could not write a table. Resume() tries that again; the tables
  // in memory are still there, so nothing that was applied is lost.
  rocksdb::Status write_when_there_is_space(rocksdb::WriteBatch* batch, rocksdb::Status status) {
    log::error("store: The disk is full; no changes are applied until space is freed",
               {{"error", status.ToString()}});
    is_out_of_space_ = true;
    std::unique_lock lock(mutex_);
    while (lacks_space(status) &&
           !wake_.wait_for(lock, kSpaceRecheck, [this] { return is_stopping_; })) {
      if (const auto resumed = resume(slot_->db()); !resumed.ok()) continue;
      status = write(batch);
    }
    if (status.ok()) log::info("store: Disk space is available again");
    is_out_of_space_ = false;
    return status;
  }

  Path database_path() const { return directory_ / "db"; }
  Path checkpoints_path() const { return directory_ / "checkpoints"; }
  Path incoming_path() const { return directory_ / "incoming"; }

  Path staged_path() const { return directory_ / "db.restoring"; }
  Path replaced_path() const { return directory_ / "db.replaced"; }

  // Makes a complete, synced and readable copy of the checkpoint beside the database.
  Result<void> stage(const Checkpoint& checkpoint, const Path& source) {
    std::error_code ignored;
    std::filesystem::remove_all(staged_path(), ignored);
    if (auto made = make_directories(staged_path()); !made) return made;
    for (const auto& file : checkpoint.files) {
      auto linked = link_or_copy(source / file.name, staged_path() / file.name);
      if (!linked) return linked;
    }
    if (auto synced = fsync_directory(staged_path()); !synced) return synced;
    auto options = database_options(block_cache_);
    options.create_if_missing = false;
    rocksdb::DB* raw = nullptr;
    const auto status = rocksdb::DB::OpenForReadOnly(options, staged_path().string(), &raw);
    const std::unique_ptr<rocksdb::DB> readable(raw);
    if (!status.ok()) {
      return fail(ErrorCode::Corrupt,
                  "store: checkpoint " + checkpoint.name + ": " + status.ToString());
    }
    return {};
  }

  // The old database goes when the new one has its name; until then it can come back. A process
  // that dies in between starts with an empty database and restores the same snapshot again.
  Result<void> replace_database() {
    std::error_code error;
    std::filesystem::remove_all(replaced_path(), error);
    batch_->changes.clear();
    if (!slot_->close(kCloseDeadline)) {
      return fail(ErrorCode::Unavailable, "store: the database is still in use by a reader");
    }
    batch_.reset();
    std::filesystem::rename(database_path(), replaced_path(), error);
    if (!error) {
      std::filesystem::rename(staged_path(), database_path(), error);
      std::error_code ignored;
      if (error) std::filesystem::rename(replaced_path(), database_path(), ignored);
    }
    if (auto opened = open_database(); !opened) return opened;
    if (error) return fail(ErrorCode::Io, "store: " + error.message());
    if (auto synced = fsync_directory(directory_); !synced) return synced;
    std::filesystem::remove_all(replaced_path(), error);
    return {};
  }

  Path directory_;
  std::atomic<std::size_t> steps_{1};
  std::size_t buffer_steps_ = 1;  // Raft thread only.
  std::uint64_t commits_ = 0;     // Raft thread only.
  const std::shared_ptr<rocksdb::Cache> block_cache_ = rocksdb::NewLRUCache(kBlockCacheStepBytes);
  const std::shared_ptr<CompactionPace> pace_ = std::make_shared<CompactionPace>(system_clock());
  RowCache row_cache_{2 * kJobRowsStepBytes, kOtherRowsBytes};
  std::shared_ptr<Slot> slot_;
  LiveReader reader_;
  std::unique_ptr<DatabaseBatch> batch_;
  std::atomic<bool> is_out_of_space_{false};
  std::mutex mutex_;
  std::condition_variable wake_;
  bool is_stopping_ = false;
};

}  // namespace

Result<std::unique_ptr<Store>> Store::open(const Path& directory) {
  if (auto made = make_directories(directory); !made) return fail(made.error());
  auto store = std::make_unique<RocksStore>(directory);
  if (auto opened = store->open_database(); !opened) return fail(opened.error());
  return with_generations(std::move(store));
}

}  // namespace dkron::store
