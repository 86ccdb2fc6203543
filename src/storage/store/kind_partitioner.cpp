#include "storage/store/kind_partitioner.h"

#include <rocksdb/sst_partitioner.h>

#include <string_view>

#include "storage/store/generations.h"

namespace dkron::store {
namespace {

constexpr const char* kPartitionerName = "dkron.KindPartitioner";

// The key's generation, if it has one, and its first letter.
std::string_view kind_prefix(const rocksdb::Slice& slice) {
  const std::string_view key = slice.ToStringView();
  return key.substr(0, key.size() - without_generation(key).size() + 1);
}

class KindPartitioner final : public rocksdb::SstPartitioner {
 public:
  const char* Name() const override { return kPartitionerName; }
  rocksdb::PartitionerResult ShouldPartition(const rocksdb::PartitionerRequest& request) override {
    return kind_prefix(*request.prev_user_key) == kind_prefix(*request.current_user_key)
               ? rocksdb::kNotRequired
               : rocksdb::kRequired;
  }
  bool CanDoTrivialMove(const rocksdb::Slice& smallest, const rocksdb::Slice& largest) override {
    return kind_prefix(smallest) == kind_prefix(largest);
  }
};

class KindPartitionerFactory final : public rocksdb::SstPartitionerFactory {
 public:
  const char* Name() const override { return kPartitionerName; }
  std::unique_ptr<rocksdb::SstPartitioner> CreatePartitioner(
      const rocksdb::SstPartitioner::Context& /*context*/) const override {
    return std::make_unique<KindPartitioner>();
  }
};

}  // namespace

std::shared_ptr<rocksdb::SstPartitionerFactory> make_kind_partitioner() {
  return std::make_shared<KindPartitionerFactory>();
}

}  // namespace dkron::store
