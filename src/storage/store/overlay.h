// Overlay: a Batch as a sorted map of changes over a Reader.
//
// However often a key changes, one change per key is left for the commit. `undo_` remembers what
// each write replaced, so that a save point costs nothing. One thread.
#pragma once

#include <endian.h>

#include <algorithm>
#include <bitset>
#include <cstdint>
#include <cstring>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "storage/store/store.h"

namespace dkron::store {

// Byte order, compared inline and eight bytes at a time, because keys are short.
struct KeyOrder {
  using is_transparent = void;
  [[gnu::always_inline]] bool operator()(std::string_view left, std::string_view right) const {
    const std::size_t common = std::min(left.size(), right.size());
    if (common < 8) return left < right;
    for (std::size_t at = 0;; at = std::min(at + 8, common - 8)) {
      std::uint64_t one = 0, other = 0;
      std::memcpy(&one, left.data() + at, 8);
      std::memcpy(&other, right.data() + at, 8);
      if (one != other) return be64toh(one) < be64toh(other);
      if (at == common - 8) return left.size() < right.size();
    }
  }
};

class Overlay final : public Batch {
 public:
  using Change = std::optional<std::string>;  // Nullopt: the key is erased.
  using Changes = std::map<std::string, Change, KeyOrder>;

  explicit Overlay(const Reader& base) : base_(base) {}

  Result<std::optional<std::string>> get(std::string_view key) const override;
  Result<void> scan(std::string_view from, std::string_view to,
                    const Visitor& visit) const override;
  void put(std::string_view key, std::string_view value) override;
  void erase(std::string_view key) override { change(key, std::nullopt); }
  void expect_read(std::string_view key) override { expected_reads_.emplace_back(key); }
  void set_save_point() override { save_points_.push_back(undo_.size()); }
  void roll_back_to_save_point() override;

  const Changes& changes() const { return changes_; }
  // False if no changed key, in any generation, has the same first letter.
  bool may_change(std::string_view key) const;
  // Can have keys whose changes were rolled back.
  const std::vector<std::string>& expected_reads() const { return expected_reads_; }
  void clear();

 private:
  void change(std::string_view key, Change value);

  const Reader& base_;
  Changes changes_;
  std::bitset<256> changed_letters_;
  std::vector<std::string> expected_reads_;
  std::vector<std::pair<Changes::iterator, std::optional<Change>>> undo_;
  std::vector<std::size_t> save_points_;
};

}  // namespace dkron::store
