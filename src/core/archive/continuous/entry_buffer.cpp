#include "core/archive/continuous/entry_buffer.h"

#include <algorithm>

#include "core/archive/continuous/records.h"
#include "storage/store/row_bytes.h"

namespace dkron::archive {
namespace {

// A deposed leader may set the head back a little, and the next leader then starts from there.
constexpr Duration kKeptAfterUpload = minutes(2);

std::size_t buffered_size(const BackupEntry& entry) {
  return 2 * sizeof(entry) + entry.packed_commands.capacity();
}

}  // namespace

std::vector<raft::CommandView> BackupEntry::commands() const {
  std::vector<raft::CommandView> views;
  std::string_view rest = packed_commands, key, payload;
  while (store::take_row(&rest, &key, &payload)) {
    views.push_back({static_cast<std::uint16_t>(packed_number(key, 0)),
                     static_cast<std::uint16_t>(packed_number(key, 1)), packed_number(key, 2),
                     payload});
  }
  return views;
}

void EntryBuffer::add(std::uint64_t previous, std::uint64_t index, std::uint64_t history,
                      std::span<const raft::CommandView> commands) {
  auto entry = std::make_shared<BackupEntry>();
  for (const raft::CommandView& command : commands) {
    store::append_row(&entry->packed_commands,
                      pack_numbers({command.kind, command.version, command.request_id}),
                      command.payload);
  }
  entry->packed_commands.shrink_to_fit();
  entry->previous = previous;
  const std::lock_guard lock(mutex_);
  entry->position = {index, history, clock_.wall()};
  size_bytes_ += buffered_size(*entry);
  entries_.push_back(std::move(entry));
  while (size_bytes_ > (previous == index ? 0 : limit_bytes_)) drop_oldest();
}

void EntryBuffer::drop_oldest() {
  start_ = entries_.front()->position;
  size_bytes_ -= buffered_size(*entries_.front());
  entries_.pop_front();
}

void EntryBuffer::release(std::uint64_t up_to_index) {
  const Instant cutoff = clock_.wall() - kKeptAfterUpload;
  const std::lock_guard lock(mutex_);
  while (!entries_.empty() && entries_.front()->position.index <= up_to_index &&
         entries_.front()->position.time < cutoff)
    drop_oldest();
}

std::uint64_t EntryBuffer::last_index() const {
  const std::lock_guard lock(mutex_);
  return entries_.empty() ? start_.index : entries_.back()->position.index;
}

EntryBuffer::Slice EntryBuffer::after(std::uint64_t index, std::uint64_t until_index) const {
  const std::lock_guard lock(mutex_);
  auto next = std::ranges::upper_bound(entries_, index, {},
                                       [](const auto& entry) { return entry->position.index; });
  Slice slice{next == entries_.begin() ? start_ : (*std::prev(next))->position};
  for (std::size_t bytes = 0; next != entries_.end() && bytes < kSliceBytes; ++next) {
    if ((*next)->position.index > until_index) break;
    bytes += buffered_size(**next);
    slice.entries.push_back(*next);
  }
  slice.has_more = next != entries_.end();
  slice.end = slice.entries.empty() ? slice.start : slice.entries.back()->position;
  if (!slice.has_more) slice.end.time = clock_.wall();
  return slice;
}

}  // namespace dkron::archive
