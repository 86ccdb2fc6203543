#include "storage/store/generations.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <mutex>
#include <utility>
#include <vector>

#include "lib/base/assert.h"
#include "lib/base/text/numbers.h"

namespace dkron::store {
namespace {

constexpr char kMark = '\xff';
constexpr std::size_t kPrefixBytes = 5;
constexpr std::uint32_t kUnknown = UINT32_MAX;

// The plain keys in their order; those of a shared zone are never moved.
struct Zone {
  std::string_view from;
  std::string_view to;
  bool is_shared;
};
constexpr std::array kZones = {Zone{"", "m/", false},    Zone{"m/", "m0", true},
                               Zone{"m0", "q/", false},  Zone{"q/", "q0", true},
                               Zone{"q0", "r/", false},  Zone{"r/", "r0", true},
                               Zone{"r0", "\xff", false}};

bool is_shared(std::string_view key) {
  return key.size() >= 2 && key[1] == '/' && (key[0] == 'm' || key[0] == 'q' || key[0] == 'r');
}

bool is_address(std::string_view key) {
  return !key.empty() && key.front() == kMark;
}

std::string joined(std::string_view prefix, std::string_view key) {
  std::string all;
  all.reserve(prefix.size() + key.size());
  all += prefix;
  all += key;
  return all;
}

// Visits the plain keys in [from, to) whose rows lie behind `prefix`, in the order of plain keys.
Result<void> scan_zones(const Reader& reader, std::string_view prefix, std::string_view from,
                        std::string_view to, bool with_shared, const Reader::Visitor& visit) {
  bool goes_on = true;
  for (const Zone& zone : kZones) {
    const std::string_view first = std::max(from, zone.from);
    const std::string_view end = std::min(to, zone.to);
    if (first >= end || !goes_on || (zone.is_shared && !with_shared)) continue;
    const std::string_view added = zone.is_shared ? std::string_view() : prefix;
    auto scanned = reader.scan(joined(added, first), joined(added, end),
                               [&](std::string_view key, std::string_view value) {
                                 return goes_on = visit(key.substr(added.size()), value);
                               });
    if (!scanned) return scanned;
  }
  return {};
}

// Where the rows of the generation that counts lie in the store below.
class Place {
 public:
  explicit Place(std::uint32_t generation)
      : prefix_(generation == 0 ? std::string() : in_generation(generation, "")) {}

  // `buffer` holds the answer when it has to be made.
  std::string_view find(std::string_view key, std::string* buffer) const {
    if (is_address(key)) {
      const bool is_first = key.size() >= kPrefixBytes && big_endian(key.substr(1)) == 0;
      return is_first ? key.substr(kPrefixBytes) : key;
    }
    if (prefix_.empty() || is_shared(key)) return key;
    *buffer = joined(prefix_, key);
    return *buffer;
  }

  Result<void> scan(const Reader& below, std::string_view from, std::string_view to,
                    const Reader::Visitor& visit) const {
    if (is_address(from)) return scan_addresses(below, from, to, visit);
    if (prefix_.empty()) return below.scan(from, std::min(to, kGenerationKey), visit);
    return scan_zones(below, prefix_, from, to, true, visit);
  }

 private:
  // Of one generation; rows of the first one lie among the shared rows.
  static Result<void> scan_addresses(const Reader& below, std::string_view from,
                                     std::string_view to, const Reader::Visitor& visit) {
    if (from.size() < kPrefixBytes || big_endian(from.substr(1)) != 0) {
      return below.scan(from, to, visit);
    }
    const std::string_view prefix = from.substr(0, kPrefixBytes);
    const std::string_view end = to.starts_with(prefix) ? to.substr(kPrefixBytes) : kGenerationKey;
    return scan_zones(below, {}, from.substr(kPrefixBytes), end, false,
                      [&](std::string_view key, std::string_view value) {
                        return visit(joined(prefix, key), value);
                      });
  }

  std::string prefix_;
};

class PlacedReader final : public Reader {
 public:
  explicit PlacedReader(std::unique_ptr<Reader> below) : below_(std::move(below)) {}
  Result<std::optional<std::string>> get(std::string_view key) const override {
    std::string buffer;
    return below_->get(place().find(key, &buffer));
  }
  Result<void> scan(std::string_view from, std::string_view to,
                    const Visitor& visit) const override {
    return place().scan(*below_, from, to, visit);
  }

 private:
  // Read on first use, so that the main loop can take a snapshot.
  const Place& place() const {
    std::call_once(once_, [this] { place_.emplace(read_generation(*below_).value_or(0)); });
    return *place_;
  }

  const std::unique_ptr<Reader> below_;
  mutable std::once_flag once_;
  mutable std::optional<Place> place_;
};

// The generation is looked up with each call: another thread may change it.
class LiveGenerationReader final : public Reader {
 public:
  LiveGenerationReader(const Reader& below, const std::atomic<std::uint32_t>& generation)
      : below_(below), generation_(generation) {}
  Result<std::optional<std::string>> get(std::string_view key) const override {
    const auto place = find_place();
    if (!place) return fail(place.error());
    std::string buffer;
    return below_.get(place->find(key, &buffer));
  }
  Result<void> scan(std::string_view from, std::string_view to,
                    const Visitor& visit) const override {
    const auto place = find_place();
    if (!place) return fail(place.error());
    return place->scan(below_, from, to, visit);
  }

 private:
  Result<Place> find_place() const {
    const std::uint32_t known = generation_;
    if (known != kUnknown) return Place(known);
    const auto read = read_generation(below_);
    if (!read) return fail(read.error());
    return Place(*read);
  }

  const Reader& below_;
  const std::atomic<std::uint32_t>& generation_;
};

class PlacedBatch final : public Batch {
 public:
  explicit PlacedBatch(Store& below) : below_(below), place_(0) {}

  Result<std::optional<std::string>> get(std::string_view key) const override {
    std::string buffer;
    return below_.batch().get(place_.find(key, &buffer));
  }
  Result<void> scan(std::string_view from, std::string_view to,
                    const Visitor& visit) const override {
    return place_.scan(below_.batch(), from, to, visit);
  }
  void put(std::string_view key, std::string_view value) override {
    std::string buffer;
    below_.batch().put(place_.find(key, &buffer), value);
    if (key == kGenerationKey) set_generation(big_endian(value));
  }
  void erase(std::string_view key) override {
    std::string buffer;
    below_.batch().erase(place_.find(key, &buffer));
    if (key == kGenerationKey) set_generation(0);
  }
  void expect_read(std::string_view key) override {
    std::string buffer;
    below_.batch().expect_read(place_.find(key, &buffer));
  }
  void set_save_point() override { below_.batch().set_save_point(); }
  void roll_back_to_save_point() override {
    below_.batch().roll_back_to_save_point();
    set_generation(read_generation(below_.batch()).value_or(generation_));
  }

  std::uint32_t generation() const { return generation_; }
  void set_generation(std::uint32_t generation) {
    if (generation == generation_) return;
    generation_ = generation;
    place_ = Place(generation);
  }

 private:
  Store& below_;
  std::uint32_t generation_ = 0;
  Place place_;
};

class GenerationStore final : public Store {
 public:
  explicit GenerationStore(std::unique_ptr<Store> below)
      : below_(std::move(below)), reader_(below_->reader(), generation_), batch_(*below_) {}

  Result<void> look() {
    const auto found = read_generation(below_->reader());
    if (!found) return fail(found.error());
    batch_.set_generation(*found);
    generation_ = *found;
    return {};
  }

  const Reader& reader() const override { return reader_; }
  std::unique_ptr<Reader> snapshot() const override {
    return std::make_unique<PlacedReader>(below_->snapshot());
  }
  Batch& batch() override { return batch_; }
  Result<void> commit() override {
    auto committed = below_->commit();
    if (committed) generation_ = batch_.generation();
    return committed;
  }
  void discard() override {
    below_->discard();
    batch_.set_generation(generation_);
  }
  // The batch is dropped as well.
  Result<void> restore_checkpoint(const Checkpoint& checkpoint) override {
    generation_ = kUnknown;  // Until it is clear which database those who read will find.
    auto restored = below_->restore_checkpoint(checkpoint);
    auto looked = look();
    return restored ? looked : restored;
  }

  bool is_out_of_space() const override { return below_->is_out_of_space(); }
  void stop_waiting() override { below_->stop_waiting(); }
  Result<void> flush() override { return below_->flush(); }
  Result<Checkpoint> make_checkpoint(const std::string& name) override {
    return below_->make_checkpoint(name);
  }
  std::vector<std::string> checkpoints() const override { return below_->checkpoints(); }
  void remove_checkpoint(const std::string& name) override { below_->remove_checkpoint(name); }
  bool has_checkpoint(const Checkpoint& checkpoint) const override {
    return below_->has_checkpoint(checkpoint);
  }
  Path checkpoint_path(const std::string& name) const override {
    return below_->checkpoint_path(name);
  }
  Result<Incoming> begin_incoming(const std::string& name) override {
    return below_->begin_incoming(name);
  }
  Result<void> finish_incoming(const std::string& name) override {
    return below_->finish_incoming(name);
  }
  void discard_incoming() override { below_->discard_incoming(); }
  void size_cache_for(std::size_t jobs) override { below_->size_cache_for(jobs); }
  std::uint64_t memory_bytes() const override { return below_->memory_bytes(); }

 private:
  const std::unique_ptr<Store> below_;
  std::atomic<std::uint32_t> generation_{kUnknown};
  const LiveGenerationReader reader_;
  PlacedBatch batch_;
};

}  // namespace

std::string generation_value(std::uint32_t generation) {
  std::string value;
  for (int shift = 24; shift >= 0; shift -= 8) {
    value.push_back(static_cast<char>(generation >> shift));
  }
  return value;
}

Result<std::uint32_t> read_generation(const Reader& reader) {
  auto row = reader.get(kGenerationKey);
  if (!row) return fail(row.error());
  return *row ? big_endian(**row) : 0;
}

std::string in_generation(std::uint32_t generation, std::string_view key) {
  return kMark + generation_value(generation) + std::string(key);
}

std::string_view without_generation(std::string_view stored_key) {
  if (!is_address(stored_key)) return stored_key;
  return stored_key.substr(std::min(kPrefixBytes, stored_key.size()));
}

std::string_view key_of_address(std::string_view address) {
  DK_ASSERT(is_address(address) && address.size() >= kPrefixBytes);
  return address.substr(kPrefixBytes);
}

Result<std::unique_ptr<Store>> with_generations(std::unique_ptr<Store> store) {
  auto made = std::make_unique<GenerationStore>(std::move(store));
  if (auto looked = made->look(); !looked) return fail(looked.error());
  return std::unique_ptr<Store>(std::move(made));
}

// ---- Another generation than the one that counts

Result<std::optional<std::string>> GenerationReader::get(std::string_view key) const {
  return reader_.get(is_shared(key) ? std::string(key) : joined(prefix_, key));
}

Result<void> GenerationReader::scan(std::string_view from, std::string_view to,
                                    const Visitor& visit) const {
  return scan_zones(reader_, prefix_, from, to, true, visit);
}

void GenerationBatch::put(std::string_view key, std::string_view value) {
  batch_.put(is_shared(key) ? std::string(key) : joined(prefix_, key), value);
}

void GenerationBatch::erase(std::string_view key) {
  batch_.erase(is_shared(key) ? std::string(key) : joined(prefix_, key));
}

}  // namespace dkron::store
