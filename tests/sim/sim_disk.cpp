#include "sim_disk.h"

#include "report.h"

namespace dkron::sim {

void SimDisk::found(DiskEntry entry) {
  term = 1;
  voted_for = 0;
  store(1, std::move(entry));
}

void SimDisk::append(std::uint64_t index, std::vector<DiskEntry> entries, Task done) {
  writes_.push_back({Write::Kind::Append, index, std::move(entries), {}, std::move(done)});
  work();
}

void SimDisk::truncate(std::uint64_t from) {
  writes_.push_back({Write::Kind::Truncate, from, {}, {}, nullptr});
  work();
}

void SimDisk::install(DiskSnapshot snapshot, Task done) {
  writes_.push_back(
      {Write::Kind::Install, snapshot.index, {}, std::move(snapshot), std::move(done)});
  work();
}

void SimDisk::put(DiskSnapshot snapshot, std::uint64_t trailing, Task done) {
  puts_.push_back({std::move(snapshot), trailing, std::move(done)});
  time_.after(any_latency() * 3, [this, life = life_] {
    if (life != life_) return;
    Put own = std::move(puts_.front());
    puts_.pop_front();
    perform(own);
    own.done();
  });
}

// What waits is written together.
void SimDisk::work() {
  if (is_writing_ || is_stuck_ || writes_.empty()) return;
  is_writing_ = true;
  time_.after(any_latency(), [this, life = life_, count = writes_.size()] {
    if (life == life_) finish(count);
  });
}

void SimDisk::finish(std::size_t count) {
  is_writing_ = false;
  if (is_stuck_) return;  // Until there is room.
  std::vector<Task> done;
  for (; count > 0; --count) {
    Write write = std::move(writes_.front());
    writes_.pop_front();
    perform(write);
    if (write.done) done.push_back(std::move(write.done));
  }
  work();
  for (const Task& task : done) task();
}

void SimDisk::perform(Write& write) {
  switch (write.kind) {
    case Write::Kind::Append:
      for (std::size_t i = 0; i < write.entries.size(); ++i) {
        store(write.index + i, std::move(write.entries[i]));
      }
      break;
    case Write::Kind::Truncate:
      while (!entries_.empty() && last_index() >= write.index) entries_.pop_back();
      break;
    case Write::Kind::Install:
      entries_.clear();
      first_ = write.index + 1;
      snapshot_ = std::move(write.snapshot);
      break;
  }
}

void SimDisk::store(std::uint64_t index, DiskEntry entry) {
  if (index != last_index() + 1) {
    fail_simulation("entry " + std::to_string(index) + " is written behind entry " +
                    std::to_string(last_index()));
  }
  if (on_stored) on_stored(index, entry);
  entries_.push_back(std::move(entry));
}

void SimDisk::perform(Put& put) {
  if (snapshot_ && snapshot_->index >= put.snapshot.index) return;
  const std::uint64_t keep_from =
      put.snapshot.index > put.trailing ? put.snapshot.index - put.trailing + 1 : 1;
  snapshot_ = std::move(put.snapshot);
  for (; first_ < keep_from && !entries_.empty(); ++first_) entries_.pop_front();
}

void SimDisk::crash() {
  ++life_;
  is_writing_ = false;
  std::uint64_t kept = random_.below(writes_.size() + 1);
  for (; kept > 0; --kept) {
    perform(writes_.front());
    writes_.pop_front();
  }
  if (!writes_.empty() && writes_.front().kind == Write::Kind::Append) {
    Write& torn = writes_.front();
    torn.entries.resize(random_.below(torn.entries.size() + 1));
    perform(torn);
  }
  writes_.clear();
  if (!puts_.empty() && random_.below(2) == 0) perform(puts_.front());
  puts_.clear();
}

void SimDisk::settle() {
  ++life_;
  is_writing_ = false;
  for (Write& write : writes_) perform(write);
  for (Put& put : puts_) perform(put);
  writes_.clear();
  puts_.clear();
}

void SimDisk::wipe() {
  crash();
  term = voted_for = acknowledged = committed = 0;
  identity.reset();
  entries_.clear();
  snapshot_.reset();
  first_ = 1;
}

void SimDisk::copy_from(const SimDisk& other) {
  crash();
  term = other.term;
  voted_for = other.voted_for;
  identity = other.identity;
  acknowledged = other.acknowledged;
  committed = other.committed;
  first_ = other.first_;
  entries_ = other.entries_;
  snapshot_ = other.snapshot_;
}

void SimDisk::set_full(bool is_full, bool is_stuck) {
  is_full_ = is_full;
  is_stuck_ = is_stuck;
  work();
}

Duration SimDisk::any_latency() {
  return any_duration(random_, microseconds(100), latency_);
}

}  // namespace dkron::sim
