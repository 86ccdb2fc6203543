#include "core/runner/owed/skip_watch.h"

#include <algorithm>
#include <optional>
#include <string>

#include "core/state/commands.h"
#include "core/state/owed/blocking_run.h"
#include "core/state/pipelines/pipeline_rows.h"
#include "core/state/reasons.h"
#include "core/state/start/rivals.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "lib/base/try.h"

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

Result<std::optional<state::PendingSkip>> find_skip_of(const store::Reader& reader,
                                                       std::uint64_t uid, Instant now) {
  DK_ASSIGN(const auto job, state::find_job_rows(reader, uid));
  if (!job) return std::nullopt;
  return state::find_pending_skip(reader, *job, now);
}

}  // namespace

struct SkipWatch::Verdicts {
  Instant now;
  std::vector<std::uint64_t> hung{};
  std::map<std::uint64_t, Duration> delays{};  // Until the other jobs are to be checked again.
};

SkipWatch::SkipWatch(const Services& services) : services_(services) {
  term_.begin();
  find_jobs_soon();
}

void SkipWatch::on_change(const state::InstantsSkipped& change) {
  if (state::has_trait(change.reason, state::kOverlaps)) check_within(change.uid, kCheckDelay);
}

// Repeats until one attempt has succeeded.
void SkipWatch::find_jobs_soon() {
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

void SkipWatch::check_within(std::uint64_t uid, Duration delay) {
  DK_ASSERT(delay >= Duration(0));
  const Duration due = services_.clock.steady() + delay;
  const auto [known, is_new] = due_of_.try_emplace(uid, due);
  if (!is_new && known->second <= due) return;
  checks_.erase({std::exchange(known->second, due), uid});
  checks_.emplace(due, uid);
  if (checks_.begin()->second == uid) schedule_round();
}

void SkipWatch::schedule_round() {
  DK_ASSERT(checks_.size() == due_of_.size());
  if (is_in_round_ || checks_.empty()) return;
  term_.after(std::max(checks_.begin()->first - services_.clock.steady(), Duration(0)),
              [this] { begin_round(); });
}

void SkipWatch::begin_round() {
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
      const auto skip = find_skip_of(*reader, uid, now);
      if (!skip) {
        log::error("scheduler: Cannot read skipped times", {{"error", skip.error()}});
        verdicts.delays[uid] = kCheckDelay;
      } else if (*skip && (*skip)->hangs_after < now) {
        verdicts.hung.push_back(uid);
      } else if (*skip) {
        verdicts.delays[uid] = (*skip)->hangs_after - now + milliseconds(1);
      }
    }
    return verdicts;
  };
  is_in_round_ = true;
  if (!term_.read(read, [this](const Verdicts& verdicts) { act_on(verdicts); })) end_round(uids);
}

void SkipWatch::act_on(const Verdicts& verdicts) {
  for (const auto& [uid, delay] : verdicts.delays) check_within(uid, delay);
  std::vector<raft::Command> commands;
  for (const std::uint64_t uid : verdicts.hung) {
    store::AdoptOwedCommand command;
    command.set_uid(uid);
    model::set_time(command.mutable_skips_judged_at(), verdicts.now);
    commands.push_back(state::make_command(state::Kind::AdoptOwed, command));
  }
  if (commands.empty()) return end_round({});
  term_.propose(std::move(commands), [this, hung = verdicts.hung](const auto& outcomes) {
    end_round(outcomes ? std::vector<std::uint64_t>() : hung);
  });
}

void SkipWatch::end_round(const std::vector<std::uint64_t>& unjudged) {
  DK_ASSERT(is_in_round_);
  for (const std::uint64_t uid : unjudged) check_within(uid, kCheckDelay);
  is_in_round_ = false;
  schedule_round();
}

}  // namespace dkron::runner
