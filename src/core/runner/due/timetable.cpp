#include "core/runner/due/timetable.h"

#include <algorithm>
#include <utility>

#include "lib/base/assert.h"

namespace dkron::runner {
namespace {

// Marks the heap entry of a block.
constexpr std::uint64_t kBlockBit = std::uint64_t{1} << 63;

// The blocks of a burst are read at different times, so that the loop is never held for long.
Duration lead_of(std::uint64_t block) {
  return minutes(1) + milliseconds(100 * (block % 1'024));
}

}  // namespace

Timetable::Timetable(const Services& services, OnDue on_due, Task on_clock_back, Duration recheck,
                     OnSoon on_soon, Duration lead)
    : clock_(services.clock),
      index_(services.index),
      on_due_(std::move(on_due)),
      scheduler_(services.loop, services.clock,
                 {[this](const auto& entries) { on_entries(entries); }, std::move(on_clock_back),
                  [on_soon = std::move(on_soon)](std::vector<scheduler::Due> entries) {
                    std::erase_if(entries,
                                  [](const auto& entry) { return (entry.uid & kBlockBit) != 0; });
                    on_soon(std::move(entries));
                  },
                  lead},
                 recheck) {}

std::size_t Timetable::start() {
  std::size_t overdue = 0;
  index_.visit([this, &overdue, now = clock_.wall()](const state::JobSummary& job) {
    place(job.uid, job.next, now);
    if (!job.next.is_zero() && job.next < now) ++overdue;
  });
  scheduler_.start();
  return overdue;
}

void Timetable::restart() {
  DK_ASSERT(is_running());
  const Instant now = clock_.wall();
  index_.visit_notable(
      std::max(now, postponed_at_) + kDistant,
      [this, now](const state::JobSummary& job) { place(job.uid, job.next, now); });
  scheduler_.start();
}

void Timetable::stop() {
  scheduler_.stop();
  scheduler_.clear();
}

void Timetable::set(std::uint64_t uid, Instant next) {
  if (is_running()) place(uid, next, clock_.wall());
}

void Timetable::postpone(std::uint64_t uid, Instant until) {
  postponed_at_ = std::max(postponed_at_, clock_.wall());
  scheduler_.set(uid, until);
}

void Timetable::place(std::uint64_t uid, Instant next, Instant now) {
  if (scheduler_.size() < kSmallHeap || next < now + kDistant) return scheduler_.set(uid, next);
  const std::uint64_t block = uid / kBlockJobs;
  scheduler_.remove(uid);
  scheduler_.bring_forward(kBlockBit | block, next - lead_of(block));
}

void Timetable::on_entries(const std::vector<scheduler::Due>& entries) {
  const Instant now = clock_.wall();
  std::vector<std::uint64_t> uids;
  state::JobSummary job;
  for (const scheduler::Due& entry : entries) {
    if ((entry.uid & kBlockBit) == 0) {
      uids.push_back(entry.uid);
      continue;
    }
    const std::uint64_t first = (entry.uid & ~kBlockBit) * kBlockJobs;
    for (std::uint64_t uid = first; uid < first + kBlockJobs; ++uid) {
      if (index_.find(uid, &job)) place(uid, job.next, now);
    }
  }
  on_due_(uids);
}

}  // namespace dkron::runner
