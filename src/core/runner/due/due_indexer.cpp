#include "core/runner/due/due_indexer.h"

#include <algorithm>
#include <utility>

#include "core/state/commands.h"
#include "core/state/index/due_index.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "due_index.pb.h"
#include "lib/base/log.h"

namespace dkron::runner {
namespace {

using state::kDueBlockJobs;

constexpr int kDueBlocksPerPage = 64;
constexpr Duration kDuePagePause = milliseconds(10);

// The number in the first key from `prefix` and `from` on, or the largest one.
Result<std::uint64_t> find_key_number(const store::Reader& reader, std::string_view prefix,
                                      std::uint64_t from) {
  std::string start(prefix);
  store::keys::append_u64(&start, from);
  std::uint64_t number = UINT64_MAX;
  DK_TRY(reader.scan(start, store::keys::end_of(prefix), [&](std::string_view key, auto) {
    number = store::keys::read_u64(key.substr(prefix.size()));
    return false;
  }));
  return number;
}

// A job that runs daily or more often never causes a write, and rarer ones share one.
bool is_due_row_outdated(const store::DueBlock& row, std::uint64_t uid,
                         const state::JobIndex& index, Instant now) {
  constexpr int kMovedJobsPerWrite = 16;
  int moved = 0;
  state::JobSummary job;
  for (const std::uint32_t minute : row.minutes()) {
    const bool exists = index.find(uid++, &job);
    if (!exists && minute != state::kNoJobMinute) return true;
    if (!exists || minute > state::due_minute(now)) continue;
    if (job.next.is_zero()) return true;
    if (job.next > now + hours(25)) ++moved;
  }
  return moved >= kMovedJobsPerWrite;
}

}  // namespace

struct DueIndexer::Page {
  std::uint64_t block = 0;  // The first one that was not examined.
  bool is_last = false;
  store::IndexDueTimesCommand command{};

  // On a worker thread.
  Result<void> read(const store::Reader& reader, const state::JobIndex& index, bool adds_rows,
                    Instant now) {
    DK_ASSIGN(const auto cluster, state::read_cluster(reader));
    const std::uint64_t end = (cluster.last_uid() + 1) / kDueBlockJobs;
    for (int step = 0;
         step < kDueBlocksPerPage && block < end && command.blocks_size() < state::kDueBlocksAtOnce;
         ++step) {
      const std::uint64_t first = block * kDueBlockJobs;
      DK_ASSIGN(const auto row,
                state::find_message<store::DueBlock>(reader, state::due_block_key(block)));
      if (row) {
        if (is_due_row_outdated(*row, first, index, now)) command.add_blocks(block);
        ++block;
        continue;
      }
      // Deleted jobs can leave any number of empty blocks.
      DK_ASSIGN(const auto uid, adds_rows ? find_key_number(reader, "s/", first) : UINT64_MAX);
      if (uid / kDueBlockJobs == block) {
        command.add_blocks(block++);
        continue;
      }
      DK_ASSIGN(const auto next_row, find_key_number(reader, state::kDueRows, block));
      block = std::min({uid / kDueBlockJobs, next_row, end});
    }
    DK_ASSIGN(const auto count, state::read_message<store::JobCount>(reader, state::kJobCountKey));
    const std::uint64_t uncounted = cluster.last_uid() - count.last_uid();
    command.set_counts_jobs(adds_rows && uncounted >= kDueBlockJobs);
    is_last = block >= end &&
              (!command.counts_jobs() || uncounted <= state::kDueBlocksAtOnce * kDueBlockJobs);
    return {};
  }
};

DueIndexer::DueIndexer(Services services, std::size_t many_jobs)
    : services_(std::move(services)), many_jobs_(many_jobs) {}

void DueIndexer::start() {
  term_.begin();
  renews_at_ = services_.clock.steady();
  has_reported_ = false;
  term_.after(kInterval, [this] { check(); });
}

void DueIndexer::check() {
  term_.after(kInterval, [this] { check(); });
  if (services_.index.is_loading()) return;
  const Duration now = services_.clock.steady();
  const bool had_many_jobs = std::exchange(has_many_jobs_, services_.index.size() >= many_jobs_);
  const bool starts_over = now >= renews_at_ || (has_many_jobs_ && !had_many_jobs);
  if (starts_over) {
    next_block_ = 0;
    renews_at_ = now + kRenewalInterval;
  }
  if (starts_over || has_many_jobs_) read_page();
}

void DueIndexer::read_page() {
  term_.cancel_alarm();
  const auto read = [&store = services_.store, &index = services_.index, block = next_block_,
                     adds_rows = has_many_jobs_, now = services_.clock.wall()]() -> Result<Page> {
    Page page{block};
    DK_TRY(page.read(store.reader(), index, adds_rows, now));
    return page;
  };
  const auto then = [this](const Result<Page>& page) {
    if (page) return propose(*page);
    log::warning("scheduler: Could not check the index of due times", {{"error", page.error()}});
    retry();
  };
  if (!term_.read(read, then)) retry();
}

void DueIndexer::propose(const Page& page) {
  if (page.command.blocks().empty() && !page.command.counts_jobs()) return turn(page);
  term_.propose(
      {state::make_command(state::Kind::IndexDueTimes, page.command)},
      [this, page](const Result<std::vector<raft::Outcome>>& outcomes) {
        outcomes ? turn(page) : retry();
      },
      true);
}

void DueIndexer::turn(const Page& page) {
  next_block_ = page.block;
  if (!page.is_last) return term_.after(kDuePagePause, [this] { read_page(); });
  if (has_many_jobs_ && next_block_ > 0 && !std::exchange(has_reported_, true))
    log::info("scheduler: The index of due times is complete");
  term_.after(kInterval, [this] { check(); });
}

void DueIndexer::retry() {
  term_.after(minutes(1), [this] { read_page(); });
}

}  // namespace dkron::runner
