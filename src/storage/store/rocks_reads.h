// Reads of a RocksDB database in the terms of store.h; for the files of this folder only.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "storage/store/store.h"

namespace rocksdb {
class DB;
class Snapshot;
class Status;
}  // namespace rocksdb

namespace dkron::store {

std::unexpected<Error> failure(const rocksdb::Status& status);

// `snapshot` null: what is committed now.
Result<std::optional<std::string>> get_row(rocksdb::DB* db, const rocksdb::Snapshot* snapshot,
                                           std::string_view key);
Result<void> scan_rows(rocksdb::DB* db, const rocksdb::Snapshot* snapshot, std::string_view from,
                       std::string_view to, const Reader::Visitor& visit);

}  // namespace dkron::store
