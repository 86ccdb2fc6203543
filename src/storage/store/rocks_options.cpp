#include "storage/store/rocks_options.h"

#include <rocksdb/compaction_filter.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/listener.h>
#include <rocksdb/options.h>
#include <rocksdb/slice_transform.h>
#include <rocksdb/table.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdarg>
#include <cstdio>
#include <thread>
#include <utility>

#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "storage/store/compaction_pace.h"
#include "storage/store/keys.h"
#include "storage/store/kind_partitioner.h"

namespace dkron::store {
namespace {

constexpr std::size_t kWriteBufferBytes = std::size_t{8} * 1024 * 1024;
constexpr int kWriteBuffers = 2;
constexpr double kMemtableBloomRatio = 0.02;
// As much as a compaction takes from level 0, so that it rewrites little of the next level.
constexpr std::size_t kBaseLevelBytes = 4 * kWriteBufferBytes;
// The Raft thread waits for a buffer to be flushed when it takes a snapshot.
constexpr std::size_t kWriteBufferStepsLimit = 4;
constexpr std::size_t kLeastFilesPerCompaction = 4;

// Sends RocksDB's messages to our log. With its own log file, it fails an assertion on a full disk.
class DatabaseLog final : public rocksdb::Logger {
 public:
  DatabaseLog() : Logger(rocksdb::InfoLogLevel::WARN_LEVEL) {}
  using Logger::Logv;
  void Logv(const char* format, va_list arguments) override {
    std::array<char, 512> text{};
    std::vsnprintf(text.data(), text.size(), format, arguments);
    log::debug("store: RocksDB message", {{"text", text.data()}});
  }
};

// After a failed flush, RocksDB's own recovery waits until a whole write buffer would fit
// uncompressed, and after a failed compaction, until there is room for more than all of that. It
// refuses Resume() meanwhile, so the store would stay stopped although its next files fit.
class ManualRecovery final : public rocksdb::EventListener {
 public:
  void OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason, rocksdb::Status error,
                            bool* is_automatic) override {
    // A failed compaction refuses no write. It is tried again whenever it would fit.
    if (error.IsNoSpace()) *is_automatic = false;
  }
};

// A large compaction needs a core for many seconds, and should get it between bursts of runs. It
// keeps a third of a normal thread's share: RocksDB's own option would let busy jobs starve it.
class LowCompactionPriority final : public rocksdb::EventListener {
 public:
  void OnCompactionBegin(rocksdb::DB*, const rocksdb::CompactionJobInfo&) override {
    constexpr int kAddedNiceness = 5;
    // On Linux, each thread has its own niceness.
    const int of_main_thread = ::getpriority(PRIO_PROCESS, static_cast<id_t>(::getpid()));
    ::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()), of_main_thread + kAddedNiceness);
  }
};

// It keeps every row. A filter is RocksDB's only hook inside a compaction.
class PacedCompaction final : public rocksdb::CompactionFilter {
 public:
  explicit PacedCompaction(const CompactionPace& pace) : pace_(pace) {}
  const char* Name() const override { return "PacedCompaction"; }
  bool Filter(int, const rocksdb::Slice&, const rocksdb::Slice&, std::string*,
              bool*) const override {
    constexpr unsigned kRowsPerCheck = 1'024;
    constexpr Duration kPause = milliseconds(10);
    if (++rows_ % kRowsPerCheck != 0) return false;
    while (pace_.must_wait()) std::this_thread::sleep_for(kPause);
    return false;
  }

 private:
  const CompactionPace& pace_;
  mutable unsigned rows_ = 0;  // Each compaction has its own filter.
};

class PacedCompactions final : public rocksdb::CompactionFilterFactory {
 public:
  explicit PacedCompactions(std::shared_ptr<const CompactionPace> pace) : pace_(std::move(pace)) {}
  const char* Name() const override { return "PacedCompactions"; }
  std::unique_ptr<rocksdb::CompactionFilter> CreateCompactionFilter(
      const rocksdb::CompactionFilter::Context&) override {
    return std::make_unique<PacedCompaction>(*pace_);
  }

 private:
  const std::shared_ptr<const CompactionPace> pace_;
};

class FlushedFileCount final : public rocksdb::EventListener {
 public:
  explicit FlushedFileCount(std::shared_ptr<CompactionPace> pace) : pace_(std::move(pace)) {}
  void OnFlushCompleted(rocksdb::DB* db, const rocksdb::FlushJobInfo&) override { count(db); }
  void OnCompactionBegin(rocksdb::DB* db, const rocksdb::CompactionJobInfo&) override { count(db); }

 private:
  void count(rocksdb::DB* db) const {
    std::string files;
    if (!db->GetProperty(rocksdb::DB::Properties::kNumFilesAtLevelPrefix + "0", &files)) return;
    pace_->note_flushed_files(std::stoi(files),
                              db->GetOptions().level0_file_num_compaction_trigger);
  }

  const std::shared_ptr<CompactionPace> pace_;
};

}  // namespace

void pace_compactions(const std::shared_ptr<CompactionPace>& pace, rocksdb::Options* options) {
  options->compaction_filter_factory = std::make_shared<PacedCompactions>(pace);
  // With a filter, RocksDB would by default rewrite every file after 30 days.
  options->periodic_compaction_seconds = 0;
  options->listeners.push_back(std::make_shared<FlushedFileCount>(pace));
}

rocksdb::Options database_options(std::shared_ptr<rocksdb::Cache> block_cache) {
  rocksdb::Options options;
  options.create_if_missing = true;
  options.write_buffer_size = kWriteBufferBytes;
  options.max_write_buffer_number = kWriteBuffers;
  options.max_background_jobs = 2;
  // All tables stay open, so that the state can still be saved after they were deleted.
  options.max_open_files = -1;
  options.max_file_opening_threads = 1;
  options.stats_dump_period_sec = 0;
  options.info_log = std::make_shared<DatabaseLog>();
  options.listeners.push_back(std::make_shared<ManualRecovery>());
  options.listeners.push_back(std::make_shared<LowCompactionPriority>());
  options.compression = rocksdb::kLZ4Compression;
  // Most keys that are looked up while entries are applied are new.
  options.memtable_whole_key_filtering = true;
  options.memtable_prefix_bloom_size_ratio = kMemtableBloomRatio;
  // Keys of one kind mostly arrive in order, so each insert searches from the previous position.
  // After a restore, all kinds share one prefix (generations.h), and this helps little.
  options.allow_concurrent_memtable_write = false;
  options.memtable_insert_with_hint_prefix_extractor.reset(
      rocksdb::NewCappedPrefixTransform(keys::kKindBytes));
  options.level_compaction_dynamic_level_bytes = true;
  options.max_bytes_for_level_base = kBaseLevelBytes;
  options.sst_partitioner_factory = make_kind_partitioner();
  rocksdb::BlockBasedTableOptions table;
  table.block_cache = std::move(block_cache);
  table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
  table.cache_index_and_filter_blocks = true;
  table.pin_l0_filter_and_index_blocks_in_cache = true;
  // Indexes and filters are split into blocks. Otherwise those of a large file would not fit into a
  // shard of the cache, and every lookup would read them again.
  table.index_type = rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch;
  table.partition_filters = true;
  table.format_version = 5;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  return options;
}

std::unordered_map<std::string, std::string> write_options_for(std::size_t steps) {
  DK_ASSERT(steps >= 1 && steps <= kWriteStepsLimit);
  const std::size_t buffers = std::min(steps, kWriteBufferStepsLimit);
  // A compaction rewrites the states of all jobs, so with many jobs it must be less frequent.
  const std::size_t files = std::max(steps, kLeastFilesPerCompaction);
  // The last two keep the proportions of RocksDB's defaults.
  return {{"write_buffer_size", std::to_string(buffers * kWriteBufferBytes)},
          {"max_bytes_for_level_base", std::to_string(buffers * kBaseLevelBytes)},
          {"level0_file_num_compaction_trigger", std::to_string(files)},
          {"level0_slowdown_writes_trigger", std::to_string(5 * files)},
          {"level0_stop_writes_trigger", std::to_string(9 * files)}};
}

}  // namespace dkron::store
