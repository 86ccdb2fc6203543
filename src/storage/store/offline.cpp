#include "storage/store/offline.h"

#include <fcntl.h>
#include <rocksdb/db.h>
#include <unistd.h>

#include <cerrno>

#include "lib/base/try.h"
#include "storage/store/generations.h"
#include "storage/store/rocks_reads.h"
#include "storage/store/table_verifier.h"

namespace dkron::store {
namespace {

Result<std::unique_ptr<rocksdb::DB>> open_for_reading(const Path& database) {
  std::error_code error;
  if (!std::filesystem::exists(database / "CURRENT", error)) {
    return fail(ErrorCode::NotFound, "no database found in " + database.string());
  }
  rocksdb::DB* db = nullptr;
  rocksdb::Options options;
  options.stats_dump_period_sec = 0;
  const auto status = rocksdb::DB::OpenForReadOnly(options, database.string(), &db);
  if (!status.ok()) return failure(status);
  return std::unique_ptr<rocksdb::DB>(db);
}

class OfflineReader final : public Reader {
 public:
  explicit OfflineReader(std::unique_ptr<rocksdb::DB> db) : db_(std::move(db)) {}

  Result<std::optional<std::string>> get(std::string_view key) const override {
    return get_row(db_.get(), nullptr, key);
  }
  Result<void> scan(std::string_view from, std::string_view to,
                    const Visitor& visit) const override {
    return scan_rows(db_.get(), nullptr, from, to, visit);
  }

 private:
  std::unique_ptr<rocksdb::DB> db_;
};

// The generation that counts, with the database that it is read from.
class OfflineState final : public Reader {
 public:
  OfflineState(std::unique_ptr<OfflineReader> rows, std::uint32_t generation)
      : rows_(std::move(rows)), state_(*rows_, generation) {}

  Result<std::optional<std::string>> get(std::string_view key) const override {
    return state_.get(key);
  }
  Result<void> scan(std::string_view from, std::string_view to,
                    const Visitor& visit) const override {
    return state_.scan(from, to, visit);
  }

 private:
  std::unique_ptr<OfflineReader> rows_;
  GenerationReader state_;
};

}  // namespace

Result<std::unique_ptr<Reader>> open_offline(const Path& database) {
  auto db = open_for_reading(database);
  if (!db) return fail(db.error());
  auto rows = std::make_unique<OfflineReader>(std::move(*db));
  auto generation = read_generation(*rows);
  if (!generation) return fail(generation.error());
  if (*generation == 0) return rows;  // Its rows have plain keys.
  return std::make_unique<OfflineState>(std::move(rows), *generation);
}

Result<void> verify_offline(const Path& database) {
  auto db = open_for_reading(database);
  if (!db) return fail(db.error());
  static TableVerifier verifier;
  std::vector<rocksdb::LiveFileMetaData> tables;
  (*db)->GetLiveFilesMetaData(&tables);
  for (const auto& table : tables) DK_TRY(verifier.verify(database / table.relative_filename));
  return {};
}

// Tables never change; the small files that RocksDB appends to do.
Result<void> link_or_copy(const Path& from, const Path& to) {
  std::error_code error;
  if (Store::is_immutable(from.filename().string())) {
    std::filesystem::create_hard_link(from, to, error);
    if (!error) return {};
    error.clear();
  }
  std::filesystem::copy_file(from, to, error);
  if (error) return fail(ErrorCode::Io, to.string() + ": " + error.message());
  auto fd = open_file(to, O_RDONLY);
  if (!fd) return fail(fd.error());
  if (::fsync(fd->get()) != 0) return fail_errno(to.string(), errno);
  return {};
}

Result<void> copy_offline(const Path& database, const Path& copy) {
  if (auto made = make_directories(copy); !made) return made;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(database, error)) {
    auto copied = link_or_copy(entry.path(), copy / entry.path().filename());
    if (!copied) return copied;
  }
  if (error) return fail_errno(database.string(), error.value());
  return fsync_directory(copy);
}

}  // namespace dkron::store
