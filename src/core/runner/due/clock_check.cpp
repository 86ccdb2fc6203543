#include "core/runner/due/clock_check.h"

#include <algorithm>
#include <queue>
#include <utility>
#include <vector>

#include "core/runner/planned_jobs.h"
#include "core/state/machine.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "lib/base/try.h"

namespace dkron::runner {
namespace {

struct WrongSchedule {
  Instant recorded_at;
  Instant next;  // By the current clock.
};

bool is_far_ahead(Instant time, Instant now) {
  return time > now + state::kClockBack;
}

// A future last_instant alone proves nothing, because an import sets it to the time of a cutover.
Result<std::optional<WrongSchedule>> find_wrong_schedule(const store::Reader& reader,
                                                         const model::Job& job,
                                                         const TimeZone& zone, Instant now) {
  const auto schedule = model::parse_schedule(job, zone);
  if (!schedule) return std::nullopt;
  const Instant next = model::next_activation(job, *schedule, now);
  if (is_far_ahead(job.last_instant, now)) {
    DK_ASSIGN(const auto outcome, state::find_outcome(reader, job.uid, job.last_instant));
    const Instant recorded_at = outcome ? model::get_time(outcome->recorded_at()) : Instant();
    if (is_far_ahead(recorded_at, now)) return WrongSchedule{recorded_at, next};
  }
  if (next <= job.last_instant || (!job.next.is_zero() && job.next <= next)) return std::nullopt;
  DK_ASSIGN(const auto definition,
            state::read_message<store::JobDefinition>(reader, store::keys::definition(job.name)));
  const Instant changed_at = model::get_time(definition.changed_at());
  if (!is_far_ahead(changed_at, now)) return std::nullopt;
  return WrongSchedule{changed_at, next};
}

// The wrong clock was the latest one, so its entries are at the end of the log.
std::vector<std::uint64_t> pick_recently_scheduled(const state::JobIndex& index, Instant now) {
  using Entry = std::pair<std::uint64_t, std::uint64_t>;  // A log index, and the job's uid.
  std::priority_queue<Entry, std::vector<Entry>, std::greater<>> newest;
  index.visit([&newest, now](const state::JobSummary& job) {
    const Entry entry{is_far_ahead(job.last_instant, now) ? job.version : job.schedule_revision,
                      job.uid};
    if (newest.size() == ClockCheck::kSampleJobs && entry < newest.top()) return;
    newest.push(entry);
    if (newest.size() > ClockCheck::kSampleJobs) newest.pop();
  });
  std::vector<std::uint64_t> uids;
  for (; !newest.empty(); newest.pop()) uids.push_back(newest.top().second);
  return uids;
}

// Zero if the sample has no trace of a wrong clock.
Result<Instant> find_future_record(const store::Reader& reader, const state::JobIndex& index,
                                   const TimeZone& zone, Instant now) {
  Instant latest;
  for (const std::uint64_t uid : pick_recently_scheduled(index, now)) {
    DK_ASSIGN(const auto job, state::find_job(reader, uid));
    if (!job) continue;
    DK_ASSIGN(const auto wrong, find_wrong_schedule(reader, *job, zone, now));
    if (wrong) latest = std::max(latest, wrong->recorded_at);
  }
  return latest;
}

JobWalk::MakeCommand make_rescheduler(const TimeZone& zone) {
  return [zone](const store::Reader& reader, const model::Job& job,
                Instant now) -> Result<std::optional<raft::Command>> {
    DK_ASSIGN(const auto wrong, find_wrong_schedule(reader, job, zone, now));
    if (!wrong) return std::nullopt;
    return set_next_command(job.uid, job.schedule_revision, wrong->next, now, true);
  };
}

}  // namespace

ClockCheck::ClockCheck(Services services, std::function<bool()> may_be_behind)
    : services_(std::move(services)),
      may_be_behind_(std::move(may_be_behind)),
      walk_(services_, "reschedule jobs that a wrong clock scheduled",
            make_rescheduler(services_.server_zone)) {
  DK_ASSERT(may_be_behind_ != nullptr);
}

void ClockCheck::start() {
  stop();
  term_.begin();
  sample();
}

void ClockCheck::stop() {
  term_.end();
  walk_.stop();
  recorded_at_ = Instant();
}

std::optional<ClockCheck::Fault> ClockCheck::fault() const {
  if (walk_.is_under_way()) return Fault{corrected_from_, true};
  if (recorded_at_.is_zero()) return std::nullopt;
  return Fault{recorded_at_, false};
}

void ClockCheck::sample() {
  if (services_.index.is_loading()) return term_.after(kRecheck, [this] { sample(); });
  const auto find = [&store = services_.store, &index = services_.index,
                     zone = services_.server_zone, now = services_.clock.wall()] {
    return find_future_record(store.reader(), index, zone, now);
  };
  const auto then = [this](const Result<Instant>& recorded_at) { on_sample(recorded_at); };
  if (!term_.read(find, then)) term_.after(kRecheck, [this] { sample(); });
}

void ClockCheck::on_sample(const Result<Instant>& recorded_at) {
  if (!recorded_at) {
    log::error("scheduler: Could not check whether jobs were scheduled by a wrong clock",
               {{"error", recorded_at.error()}});
    return term_.after(minutes(1), [this] { sample(); });
  }
  recorded_at_ = *recorded_at;
  correct();
}

void ClockCheck::correct() {
  // This server's own clock may have been set right in the meantime.
  if (!is_far_ahead(recorded_at_, services_.clock.wall())) {
    recorded_at_ = Instant();
    return;
  }
  if (may_be_behind_()) return term_.after(kRecheck, [this] { correct(); });
  log::warning("scheduler: Rescheduling jobs that were scheduled by a clock that was ahead",
               {{"recorded_at", recorded_at_}});
  corrected_from_ = std::exchange(recorded_at_, Instant());
  walk_.start();
}

}  // namespace dkron::runner
