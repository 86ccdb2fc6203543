// Makes compactions write each kind of row (keys.h) to its own files.
//
// Every flush holds job states and executions, and so spans nearly the whole key range. Without
// these boundaries, its compaction also rewrites the definitions between them, which rarely change.
#pragma once

#include <memory>

namespace rocksdb {
class SstPartitionerFactory;
}  // namespace rocksdb

namespace dkron::store {

std::shared_ptr<rocksdb::SstPartitionerFactory> make_kind_partitioner();

}  // namespace dkron::store
