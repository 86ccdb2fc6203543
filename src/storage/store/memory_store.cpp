#include "storage/store/memory_store.h"

#include <utility>

#include "storage/store/keys.h"

namespace dkron::store {
namespace {

using Rows = MemoryStore::Rows;

// Reads rows that live elsewhere: the live database.
class RowsReader final : public Reader {
 public:
  explicit RowsReader(const Rows* rows) : rows_(rows) {}

  Result<std::optional<std::string>> get(std::string_view key) const override {
    const auto it = rows_->find(key);
    if (it == rows_->end()) return std::nullopt;
    return std::optional(it->second);
  }
  Result<void> scan(std::string_view from, std::string_view to,
                    const Visitor& visit) const override {
    for (auto it = rows_->lower_bound(from); it != rows_->end() && it->first < to; ++it) {
      if (!visit(it->first, it->second)) return {};
    }
    return {};
  }

 private:
  const Rows* rows_;
};

class LiveRowsReader final : public Reader {
 public:
  LiveRowsReader(const Rows* rows, std::function<void()>* after_scan)
      : reader_(rows), after_scan_(after_scan) {}

  Result<std::optional<std::string>> get(std::string_view key) const override {
    return reader_.get(key);
  }
  Result<void> scan(std::string_view from, std::string_view to,
                    const Visitor& visit) const override {
    auto scanned = reader_.scan(from, to, visit);
    if (*after_scan_) std::exchange(*after_scan_, nullptr)();
    return scanned;
  }

 private:
  RowsReader reader_;
  std::function<void()>* after_scan_;
};

class SnapshotReader final : public Reader {
 public:
  explicit SnapshotReader(Rows rows) : rows_(std::move(rows)), reader_(&rows_) {}

  Result<std::optional<std::string>> get(std::string_view key) const override {
    return reader_.get(key);
  }
  Result<void> scan(std::string_view from, std::string_view to,
                    const Visitor& visit) const override {
    return reader_.scan(from, to, visit);
  }

 private:
  const Rows rows_;
  RowsReader reader_;
};

// A checkpoint as bytes: key and value of each row, each behind its length (8, big-endian).
void append_field(std::string* bytes, std::string_view field) {
  keys::append_u64(bytes, field.size());
  *bytes += field;
}

std::string to_bytes(const Rows& rows) {
  std::string bytes;
  for (const auto& [key, value] : rows) {
    append_field(&bytes, key);
    append_field(&bytes, value);
  }
  return bytes;
}

bool take_field(std::string_view* bytes, std::string* field) {
  if (bytes->size() < 8) return false;
  const std::uint64_t size = keys::read_u64(*bytes);
  bytes->remove_prefix(8);
  if (size > bytes->size()) return false;
  *field = bytes->substr(0, size);
  bytes->remove_prefix(size);
  return true;
}

std::uint64_t size_of(const Rows& rows) {
  std::uint64_t size = 0;
  for (const auto& [key, value] : rows) size += 16 + key.size() + value.size();
  return size;
}

}  // namespace

MemoryStore::MemoryStore()
    : reader_(std::make_unique<LiveRowsReader>(&rows_, &after_scan_)),
      batch_(std::make_unique<Overlay>(*reader_)) {}
MemoryStore::~MemoryStore() = default;

const Reader& MemoryStore::reader() const {
  return *reader_;
}
std::unique_ptr<Reader> MemoryStore::snapshot() const {
  return std::make_unique<SnapshotReader>(rows_);
}
void MemoryStore::after_next_scan(std::function<void()> write) {
  after_scan_ = std::move(write);
}
Overlay& MemoryStore::batch() {
  return *batch_;
}

Result<void> MemoryStore::commit() {
  for (const auto& [key, value] : batch_->changes()) {
    if (value) {
      rows_.insert_or_assign(key, *value);
    } else {
      rows_.erase(key);
    }
  }
  batch_->clear();
  return {};
}

void MemoryStore::discard() {
  batch_->clear();
}

Result<void> MemoryStore::flush() {
  durable_ = rows_;
  return {};
}

void MemoryStore::crash() {
  batch_->clear();
  rows_ = durable_;
}

Result<Checkpoint> MemoryStore::make_checkpoint(const std::string& name) {
  durable_ = rows_;
  checkpoints_.insert_or_assign(name, rows_);
  return Checkpoint{name, {{kFileName, size_of(rows_)}}};
}

std::vector<std::string> MemoryStore::checkpoints() const {
  std::vector<std::string> names;
  for (const auto& [name, rows] : checkpoints_) names.push_back(name);
  return names;
}

void MemoryStore::remove_checkpoint(const std::string& name) {
  checkpoints_.erase(name);
}

bool MemoryStore::has_checkpoint(const Checkpoint& checkpoint) const {
  return checkpoints_.contains(checkpoint.name);
}

Result<void> MemoryStore::restore_checkpoint(const Checkpoint& checkpoint) {
  const auto found = checkpoints_.find(checkpoint.name);
  for (const auto& file : checkpoint.files) {
    const bool present = found != checkpoints_.end() && file.name == kFileName;
    if (!present || file.size_bytes != size_of(found->second)) {
      return fail(ErrorCode::Corrupt, "store: checkpoint " + checkpoint.name + ": file " +
                                          file.name +
                                          (present ? " has the wrong size" : " is missing"));
    }
  }
  if (checkpoint.files.empty()) {
    return fail(ErrorCode::Corrupt, "store: checkpoint " + checkpoint.name + " has no files");
  }
  batch_->clear();
  rows_ = found->second;
  durable_ = rows_;
  return {};
}

Result<std::string> MemoryStore::read_checkpoint(const std::string& name) const {
  const auto found = checkpoints_.find(name);
  if (found == checkpoints_.end()) return fail(ErrorCode::NotFound, "store: no checkpoint " + name);
  return to_bytes(found->second);
}

Result<Checkpoint> MemoryStore::add_checkpoint(const std::string& name, std::string_view bytes) {
  Rows rows;
  while (!bytes.empty()) {
    std::string key;
    std::string value;
    if (!take_field(&bytes, &key) || !take_field(&bytes, &value)) {
      return fail(ErrorCode::Corrupt, "store: checkpoint " + name + " is truncated");
    }
    rows.insert_or_assign(std::move(key), std::move(value));
  }
  const Checkpoint checkpoint{name, {{kFileName, size_of(rows)}}};
  checkpoints_.insert_or_assign(name, std::move(rows));
  return checkpoint;
}

std::uint64_t MemoryStore::memory_bytes() const {
  return size_of(rows_);
}

}  // namespace dkron::store
