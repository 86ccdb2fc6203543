#include "core/state/index/name_order.h"

#include <algorithm>

#include "lib/base/assert.h"

namespace dkron::state {
namespace {

bool before(const IndexedJob* job, std::string_view name) {
  return job->name() < name;
}

}  // namespace

// The last block whose first name is not greater, else the first one.
std::size_t NameOrder::block_of(std::string_view name) const {
  const auto behind = std::upper_bound(
      blocks_.begin(), blocks_.end(), name,
      [](std::string_view wanted, const Block& block) { return wanted < block.front()->name(); });
  return behind == blocks_.begin() ? 0 : static_cast<std::size_t>(behind - blocks_.begin() - 1);
}

void NameOrder::insert(const IndexedJob* job) {
  ++size_;
  // Names that arrive in order need no search and fill their blocks completely.
  if (blocks_.empty() || before(blocks_.back().back(), job->name())) {
    if (blocks_.empty()) blocks_.emplace_back();
    if (blocks_.back().size() == kBlockLimit) blocks_.emplace_back().reserve(kBlockLimit);
    blocks_.back().push_back(job);
    return;
  }
  const std::size_t i = block_of(job->name());
  Block& block = blocks_[i];
  block.insert(std::lower_bound(block.begin(), block.end(), job->name(), before), job);
  if (block.size() <= kBlockLimit) return;
  const auto half = block.begin() + static_cast<std::ptrdiff_t>(block.size() / 2);
  Block upper(half, block.end());
  block.erase(half, block.end());
  block.shrink_to_fit();
  blocks_.insert(blocks_.begin() + static_cast<std::ptrdiff_t>(i) + 1, std::move(upper));
}

void NameOrder::erase(std::string_view name) {
  DK_ASSERT(!blocks_.empty());
  const std::size_t i = block_of(name);
  Block& block = blocks_[i];
  const auto at = std::lower_bound(block.begin(), block.end(), name, before);
  DK_ASSERT(at != block.end() && (*at)->name() == name);
  block.erase(at);
  --size_;
  if (block.size() < block.capacity() / 4) block.shrink_to_fit();
  if (block.empty()) blocks_.erase(blocks_.begin() + static_cast<std::ptrdiff_t>(i));
}

std::size_t NameOrder::rank_of(std::string_view name) const {
  if (blocks_.empty()) return 0;
  const std::size_t own = block_of(name);
  const Block& block = blocks_[own];
  auto rank = static_cast<std::size_t>(std::lower_bound(block.begin(), block.end(), name, before) -
                                       block.begin());
  for (std::size_t i = 0; i < own; ++i) rank += blocks_[i].size();
  return rank;
}

const IndexedJob* NameOrder::find(std::string_view name) const {
  if (blocks_.empty()) return nullptr;
  const Block& block = blocks_[block_of(name)];
  const auto at = std::lower_bound(block.begin(), block.end(), name, before);
  return at != block.end() && (*at)->name() == name ? *at : nullptr;
}

}  // namespace dkron::state
