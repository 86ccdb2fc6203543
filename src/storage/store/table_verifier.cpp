#include "storage/store/table_verifier.h"

#include <rocksdb/convenience.h>
#include <sys/stat.h>

#include <cerrno>

#include "storage/store/rocks_reads.h"

namespace dkron::store {
namespace {

// The times of a file system are coarse, so they may not show a second write within this time.
constexpr Duration kFileTimeStep = seconds(2);
constexpr std::size_t kVerifyReadaheadBytes = std::size_t{1} << 20;

}  // namespace

Result<void> TableVerifier::verify(const Path& table) {
  struct stat file{};
  // Not NotFound, which callers take for a missing database.
  if (::stat(table.c_str(), &file) != 0)
    return fail(ErrorCode::Io, fail_errno(table.string(), errno).error().message);
  const Instant written_at =
      Instant::from_unix(file.st_mtim.tv_sec) + nanoseconds(file.st_mtim.tv_nsec);
  const FileId id{file.st_dev, file.st_ino, file.st_size, written_at};
  if (is_known(id)) return {};
  const bool is_settled = written_at + kFileTimeStep < clock_.wall();
  rocksdb::ReadOptions reading;
  reading.readahead_size = kVerifyReadaheadBytes;
  const auto status = rocksdb::VerifySstFileChecksum(rocksdb::Options(), rocksdb::EnvOptions(),
                                                     reading, table.string());
  if (!status.ok()) return failure(status);
  const std::scoped_lock lock(mutex_);
  const Duration now = clock_.steady();
  std::erase_if(verified_at_, [now](const auto& entry) { return now - entry.second >= kMemory; });
  if (is_settled) verified_at_[id] = now;
  return {};
}

bool TableVerifier::is_known(const FileId& file) {
  const std::scoped_lock lock(mutex_);
  const auto entry = verified_at_.find(file);
  return entry != verified_at_.end() && clock_.steady() - entry->second < kMemory;
}

}  // namespace dkron::store
