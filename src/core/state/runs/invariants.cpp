// The invariants of runs. The numbers refer to the list in docs/internals/architecture.md.
#include "core/state/invariants.h"

#include <algorithm>
#include <set>

#include "core/state/runs/gaps.h"
#include "core/state/runs/open_run.h"
#include "core/state/runs/rules.h"
#include "core/state/views.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

using model::get_time;
using store::LedgerRow;

// The scheduled times whose runs are queued, or have their turn and are about to start.
Result<std::set<Instant>> find_waiting_times(const store::Reader& reader,
                                             const store::JobState& state) {
  std::set<Instant> times;
  if (state.is_queued()) times.insert(get_time(state.queued_instant()));
  DK_ASSIGN(const auto turns, read_turns(reader, state.uid()));
  for (const store::FollowUp& turn : turns) times.insert(get_time(turn.queued_instant()));
  return times;
}

// 1: no scheduled time has two outcomes, and none that has an outcome can be launched again.
Result<void> check_ledger(InvariantCheck& check, const store::JobState& state) {
  DK_ASSIGN(const auto waiting, find_waiting_times(check.reader, state));
  std::optional<Instant> newer;
  std::vector<std::int64_t> without_slot;
  std::uint64_t rows = 0;
  DK_TRY(scan_prefix<LedgerRow>(
      check.reader, store::keys::ledger_of(state.uid()),
      [&](std::string_view key, const auto& row) {
        ++rows;
        const Instant first = get_time(row.first());
        const Instant last = get_time(row.last());
        check.expect(last == store::keys::ledger_instant(key),
                     "a ledger row is stored under another time");
        check.expect(first <= last && row.count() > 0, "a ledger row covers no scheduled time");
        check.expect(!newer || last < *newer, "a scheduled time has two outcomes");
        check.expect(last <= get_time(state.last_instant()),
                     "a time with an outcome can be launched again");
        if (row.outcome() == LedgerRow::LAUNCHED || row.outcome() == LedgerRow::LATE)
          check.expect(first == last && row.group() != 0, "a launched time does not name one run");
        else if (row.reason() == LedgerRow::QUEUED && check.is_live)
          check.expect(waiting.contains(last),
                       "a time is listed as queued, but no run waits for it");
        if (is_gap(row) && get_time(state.last_instant()) - last < kLedgerAgeLimit / 2)
          check.expect(may_have_gap(last_gap_of(state), last),
                       "a search for missed times would overlook one");
        if (row.has_wait() && !row.wait().is_over()) without_slot.push_back(row.group());
        newer = first;
        return true;
      }));
  check.expect_count(rows, state.ledger_rows(), "ledger rows");
  const Instant next = get_time(state.next());
  check.expect(next <= get_time(state.last_instant()) || next > get_time(state.decided_until()),
               "a time with an outcome can be launched again with another jitter");
  for (const std::int64_t group : without_slot) {
    DK_ASSIGN(const auto run,
              find_message<store::OpenGroup>(check.reader, store::keys::group(state.uid(), group)));
    check.expect(run && is_unstarted(*run),
                 "a time is listed as waiting for a slot, but its run is not");
  }
  return {};
}

// 2 to 4: an attempt is stored with a key and a fence of its own until its result is committed.
Result<void> check_open_run(InvariantCheck& check, const store::JobState& state,
                            std::string_view key, const store::OpenGroup& group) {
  check.expect(key == store::keys::group(group.uid(), group.group()),
               "a run is stored under another ID");
  check.expect(!is_complete(group), "a run is open although all of its attempts have finished");
  std::set<std::string> nodes;
  std::set<std::uint64_t> fences;
  for (const store::Target& target : group.targets()) {
    check.expect(target.node().empty() || nodes.insert(target.node()).second,
                 "a run has two attempts on one node");
    check.expect(fences.insert(target.fence()).second && target.fence() <= state.last_fence(),
                 "the fence of an attempt is not unique");
    if (target.phase() != store::Target::OPEN) continue;
    DK_ASSIGN(const auto result, check.reader.get(store::keys::execution(
                                     state.uid(), group.group(), target.node(), target.attempt())));
    check.expect(!result, "an attempt that has a result is open again");
  }
  return {};
}

// Only the end of a run, or a turn that is not taken, starts a queued run.
Result<bool> has_something_to_wait_for(const store::Reader& reader, const FoundJob& job) {
  if (waits_for_active_run(job.definition, job.state)) return true;
  DK_ASSIGN(auto rivals, read_keyed_jobs(reader, job.definition.concurrency_key()));
  rivals.add_uids(job.state.uid());
  for (const std::uint64_t uid : rivals.uids()) {
    DK_ASSIGN(auto rival, read_message<store::JobState>(reader, store::keys::state(uid)));
    rival.clear_is_queued();
    DK_ASSIGN(const auto turns, find_waiting_times(reader, rival));
    if (rival.open_groups() > 0 || !turns.empty()) return true;
  }
  DK_ASSIGN(const auto deleted, find_deleted_rivals(reader, job.definition));
  return !deleted.list().empty();
}

}  // namespace

Result<void> check_runs(InvariantCheck& check, const FoundJob& job) {
  const store::JobState& state = job.state;
  const std::string groups = store::keys::groups_of(state.uid());
  DK_TRY(check.expect_rows(groups, state.open_groups(), "runs in progress"));
  DK_TRY(check.for_each<store::OpenGroup>(groups, [&](std::string_view key, const auto& group) {
    return check_open_run(check, state, key, group);
  }));
  if (const std::string& key = job.definition.concurrency_key(); !key.empty()) {
    DK_ASSIGN(const auto keyed, read_keyed_jobs(check.reader, key));
    check.expect(std::ranges::count(keyed.uids(), state.uid()) == 1,
                 "it is not listed once under its concurrency key");
  }
  if (state.is_queued() && check.is_live) {
    DK_ASSIGN(const bool waits, has_something_to_wait_for(check.reader, job));
    check.expect(waits, "a run is queued, and nothing will start it");
  }
  if (check.checked_index != 0 && state.version() <= check.checked_index) return {};
  DK_TRY(check.expect_rows(store::keys::executions_of(state.uid()), state.execution_count(),
                           "executions"));
  return check_ledger(check, state);
}

Result<void> check_concurrency_keys(InvariantCheck& check) {
  return check.for_each<store::KeyedJobs>(
      "k/", [&](std::string_view key, const auto& keyed) -> Result<void> {
        for (const std::uint64_t uid : keyed.uids()) {
          DK_ASSIGN(const auto name, check.reader.get(store::keys::name_of(uid)));
          DK_ASSIGN(const auto job, read_message<store::JobDefinition>(
                                        check.reader, store::keys::definition(name.value_or(""))));
          check.expect(job.concurrency_key() == key.substr(2),
                       "a concurrency key lists a job that does not use it");
        }
        return {};
      });
}

}  // namespace dkron::state
