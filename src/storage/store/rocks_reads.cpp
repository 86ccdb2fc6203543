#include "storage/store/rocks_reads.h"

#include <rocksdb/db.h>

#include <memory>

#include "storage/store/generations.h"
#include "storage/store/keys.h"

namespace dkron::store {
namespace {

constexpr std::size_t kReadaheadBytes = std::size_t{256} << 10;

std::string_view view(const rocksdb::Slice& bytes) {
  return {bytes.data(), bytes.size()};
}

// Tells the iterator where to stop, so that it does not walk deleted rows behind the range.
struct Bounded {
  explicit Bounded(std::string_view to, const rocksdb::Snapshot* snapshot)
      : upper(rocksdb::Slice(to)) {
    options.iterate_upper_bound = &upper;
    options.snapshot = snapshot;
  }
  rocksdb::Slice upper;
  rocksdb::ReadOptions options;
};

}  // namespace

std::unexpected<Error> failure(const rocksdb::Status& status) {
  const auto code = status.IsCorruption() ? ErrorCode::Corrupt
                    : status.IsNoSpace()  ? ErrorCode::Unavailable
                                          : ErrorCode::Io;
  return fail(code, "store: " + status.ToString());
}

Result<std::optional<std::string>> get_row(rocksdb::DB* db, const rocksdb::Snapshot* snapshot,
                                           std::string_view key) {
  rocksdb::ReadOptions options;
  options.snapshot = snapshot;
  std::string value;
  const auto status = db->Get(options, rocksdb::Slice(key), &value);
  if (status.IsNotFound()) return std::nullopt;
  if (!status.ok()) return failure(status);
  return std::optional(std::move(value));
}

Result<void> scan_rows(rocksdb::DB* db, const rocksdb::Snapshot* snapshot, std::string_view from,
                       std::string_view to, const Reader::Visitor& visit) {
  Bounded bounded(to, snapshot);
  // A scan of all rows of a kind would otherwise make a system call for each block.
  if (without_generation(from).size() <= keys::kKindBytes) {
    bounded.options.readahead_size = kReadaheadBytes;
    // That of a snapshot, such as the loading of all jobs, reads each block only once.
    bounded.options.fill_cache = snapshot == nullptr;
  }
  const std::unique_ptr<rocksdb::Iterator> it(db->NewIterator(bounded.options));
  for (it->Seek(rocksdb::Slice(from)); it->Valid(); it->Next()) {
    if (!visit(view(it->key()), view(it->value()))) return {};
  }
  if (!it->status().ok()) return failure(it->status());
  return {};
}

}  // namespace dkron::store
