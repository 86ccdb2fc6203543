// How RocksDB is configured.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <unordered_map>

namespace rocksdb {
class Cache;
struct Options;
}  // namespace rocksdb

namespace dkron::store {

class CompactionPace;

rocksdb::Options database_options(std::shared_ptr<rocksdb::Cache> block_cache);
void pace_compactions(const std::shared_ptr<CompactionPace>& pace, rocksdb::Options* options);

// For DB::SetOptions(): larger write buffers and rarer compactions. A database starts at step 1.
inline constexpr std::size_t kWriteStepsLimit = 12;
std::unordered_map<std::string, std::string> write_options_for(std::size_t steps);

}  // namespace dkron::store
