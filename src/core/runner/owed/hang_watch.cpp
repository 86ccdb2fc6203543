#include "core/runner/owed/hang_watch.h"

#include <algorithm>
#include <optional>
#include <string>

#include "core/state/commands.h"
#include "core/state/owed/hung_runs.h"
#include "core/state/pipelines/pipeline_rows.h"
#include "core/state/reasons.h"
#include "core/state/start/rivals.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "lib/base/try.h"
#include "storage/store/keys.h"

namespace dkron::runner {
namespace {

// The jobs with a run or a pipeline run in progress, and those that share a key with one.
Result<std::set<std::uint64_t>> list_blockable_jobs(const store::Reader& reader) {
  std::set<std::uint64_t> uids;
  std::set<std::string> concurrency_keys;
  DK_ASSIGN(const auto busy, state::find_busy_jobs(reader, ""));
  for (const std::string& name : busy) {
    DK_ASSIGN(const auto job, state::find_job_rows(reader, name));
    if (!job) continue;
    uids.insert(job->state.uid());
    if (!job->definition.concurrency_key().empty())
      concurrency_keys.insert(job->definition.concurrency_key());
  }
  for (const std::string& key : concurrency_keys) {
    DK_ASSIGN(const auto rivals, state::keyed_jobs(reader, key));
    for (const state::FoundJob& rival : rivals) uids.insert(rival.state.uid());
  }
  const std::string active(state::kActiveRunRows);
  DK_TRY(reader.scan(active, store::keys::end_of(active), [&](std::string_view key, auto) {
    uids.insert(store::keys::read_u64(key.substr(active.size())));
    return true;
  }));
  return uids;
}

}  // namespace

struct HangWatch::Verdicts {
  Instant now;
  std::vector<raft::Command> commands{};
  std::vector<std::uint64_t> changed{};        // The jobs of those commands.
  std::map<std::uint64_t, Duration> delays{};  // Until jobs are to be checked again.

  Result<void> judge(const store::Reader& reader, std::uint64_t uid) {
    DK_ASSIGN(const auto job, state::find_job_rows(reader, uid));
    if (!job) return {};
    DK_ASSIGN(const auto skip, state::find_pending_skip(reader, *job, now));
    if (skip && skip->hangs_after < now) {
      store::AdoptOwedCommand command;
      model::set_time(command.mutable_skips_judged_at(), now);
      add(uid, state::Kind::AdoptOwed, command);
    } else if (skip) {
      check_after(uid, skip->hangs_after);
    }
    DK_ASSIGN(const auto review, state::review_runs(reader, *job, now));
    if (review.changes(job->state)) {
      store::ReviewRunsCommand command;
      model::set_time(command.mutable_now(), now);
      add(uid, state::Kind::ReviewRuns, command);
    }
    if (review.again_at) check_after(uid, *review.again_at);
    return {};
  }

  template <class Command>
  void add(std::uint64_t uid, state::Kind kind, Command& command) {
    command.set_uid(uid);
    commands.push_back(state::make_command(kind, command));
    changed.push_back(uid);
  }

  void check_after(std::uint64_t uid, Instant time) {
    const Duration delay = time - now + milliseconds(1);
    Duration& shortest = delays.try_emplace(uid, delay).first->second;
    shortest = std::min(shortest, delay);
  }
};

HangWatch::HangWatch(const Services& services) : services_(services) {
  term_.begin();
  services_.index.visit_notable(Instant(), [this](const state::JobSummary& job) { follow(job); });
  find_jobs_soon();
}

void HangWatch::follow(const state::JobSummary& job) {
  if (job.has_hung_run && !job.is_running && !job.is_queued) {
    check_within(job.uid, seconds(1));  // Its mark is stale.
  } else if (job.has_hung_run || job.has_overlapping_runs || job.is_queued) {
    check_within(job.uid, kCheckDelay);
  }
}

void HangWatch::on_change(const state::InstantsSkipped& change) {
  if (state::has_trait(change.reason, state::kOverlaps)) check_within(change.uid, kCheckDelay);
}

// Repeats until one attempt has succeeded.
void HangWatch::find_jobs_soon() {
  search_alarm_.after(kCheckDelay, [this] {
    const auto read = [&store = services_.store] { return list_blockable_jobs(*store.snapshot()); };
    const auto then = [this](const Result<std::set<std::uint64_t>>& uids) {
      if (!uids) {
        log::error("scheduler: Cannot read the runs in progress", {{"error", uids.error()}});
        return find_jobs_soon();
      }
      for (const std::uint64_t uid : *uids) check_within(uid, Duration(0));
    };
    if (!term_.read(read, then)) find_jobs_soon();
  });
}

void HangWatch::check_within(std::uint64_t uid, Duration delay) {
  DK_ASSERT(delay >= Duration(0));
  const Duration due = services_.clock.steady() + delay;
  const auto [known, is_new] = due_of_.try_emplace(uid, due);
  if (!is_new && known->second <= due) return;
  checks_.erase({std::exchange(known->second, due), uid});
  checks_.emplace(due, uid);
  if (checks_.begin()->second == uid) schedule_round();
}

void HangWatch::schedule_round() {
  DK_ASSERT(checks_.size() == due_of_.size());
  if (is_in_round_ || checks_.empty()) return;
  term_.after(std::max(checks_.begin()->first - services_.clock.steady(), Duration(0)),
              [this] { begin_round(); });
}

void HangWatch::begin_round() {
  DK_ASSERT(!is_in_round_);
  std::vector<std::uint64_t> uids;
  while (!checks_.empty() && checks_.begin()->first <= services_.clock.steady() &&
         uids.size() < kJobsPerRound) {
    uids.push_back(checks_.extract(checks_.begin()).value().second);
    due_of_.erase(uids.back());
  }
  const auto read = [uids, &store = services_.store, now = services_.clock.wall()] {
    const auto reader = store.snapshot();
    Verdicts verdicts{now};
    for (const std::uint64_t uid : uids) {
      if (const auto judged = verdicts.judge(*reader, uid); !judged) {
        log::error("scheduler: Cannot check for hung runs", {{"error", judged.error()}});
        verdicts.delays[uid] = kCheckDelay;
      }
    }
    return verdicts;
  };
  is_in_round_ = true;
  if (!term_.read(read, [this](const Verdicts& verdicts) { act_on(verdicts); })) end_round(uids);
}

void HangWatch::act_on(const Verdicts& verdicts) {
  for (const auto& [uid, delay] : verdicts.delays) check_within(uid, delay);
  if (verdicts.commands.empty()) return end_round({});
  term_.propose(verdicts.commands, [this, changed = verdicts.changed](const auto& outcomes) {
    end_round(outcomes ? std::vector<std::uint64_t>() : changed);
  });
}

void HangWatch::end_round(const std::vector<std::uint64_t>& unjudged) {
  DK_ASSERT(is_in_round_);
  for (const std::uint64_t uid : unjudged) check_within(uid, kCheckDelay);
  is_in_round_ = false;
  schedule_round();
}

}  // namespace dkron::runner
