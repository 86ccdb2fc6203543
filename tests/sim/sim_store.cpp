#include "sim_store.h"

#include "report.h"
#include "storage/store/generations.h"

namespace dkron::sim {
namespace {

class BorrowedStore final : public store::Store {
 public:
  explicit BorrowedStore(store::MemoryStore& rows) : rows_(rows) {}

  // Nothing is applied during a simulated task, so a snapshot needs no copy of the rows.
  std::unique_ptr<store::Reader> snapshot() const override {
    return std::make_unique<store::Overlay>(rows_.reader());
  }
  const store::Reader& reader() const override { return rows_.reader(); }
  store::Batch& batch() override { return rows_.batch(); }
  Result<void> commit() override { return rows_.commit(); }
  void discard() override { rows_.discard(); }
  Result<void> flush() override { return rows_.flush(); }
  Result<store::Checkpoint> make_checkpoint(const std::string& name) override {
    return rows_.make_checkpoint(name);
  }
  std::vector<std::string> checkpoints() const override { return rows_.checkpoints(); }
  void remove_checkpoint(const std::string& name) override { rows_.remove_checkpoint(name); }
  Result<void> restore_checkpoint(const store::Checkpoint& checkpoint) override {
    return rows_.restore_checkpoint(checkpoint);
  }
  bool has_checkpoint(const store::Checkpoint& checkpoint) const override {
    return rows_.has_checkpoint(checkpoint);
  }
  Path checkpoint_path(const std::string& name) const override {
    return rows_.checkpoint_path(name);
  }
  Result<Incoming> begin_incoming(const std::string& name) override {
    return rows_.begin_incoming(name);
  }
  Result<void> finish_incoming(const std::string& name) override {
    return rows_.finish_incoming(name);
  }
  void discard_incoming() override { rows_.discard_incoming(); }
  std::uint64_t memory_bytes() const override { return rows_.memory_bytes(); }

 private:
  store::MemoryStore& rows_;
};

}  // namespace

std::unique_ptr<store::Store> open_store(store::MemoryStore& rows) {
  return must(store::with_generations(std::make_unique<BorrowedStore>(rows)));
}

}  // namespace dkron::sim
