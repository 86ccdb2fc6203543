#include "core/state/start/waiting_times.h"

#include <algorithm>

#include "core/state/definitions/max_wait.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

constexpr ClusterVersion kOrderedWaitsVersion = 11;

// Whether an older time has met its needs, and waits only for its turn.
Result<bool> has_older_released_time(const store::Reader& reader, const FoundJob& job,
                                     Instant time) {
  const std::uint64_t uid = job.state.uid();
  bool is_found = false;
  DK_TRY(scan_rows<store::WaitingTime>(reader, need_row_key(kWaitingTimeRows, uid, time) + '\0',
                                       store::keys::end_of(need_rows_of(kWaitingTimeRows, uid)),
                                       [&](std::string_view, const store::WaitingTime& older) {
                                         is_found = older.met_size() >= job.definition.needs_size();
                                         return !is_found;
                                       }));
  return is_found;
}

}  // namespace

std::string need_rows_of(std::string_view rows, std::uint64_t uid) {
  std::string key(rows);
  store::keys::append_u64(&key, uid);
  return key;
}

std::string need_row_key(std::string_view rows, std::uint64_t uid, Instant time) {
  return std::string(rows) + store::keys::ledger(uid, time).substr(store::keys::kKindBytes);
}

Result<std::vector<store::WaitingTime>> list_waiting_times(const store::Reader& reader,
                                                           std::uint64_t uid, Instant after) {
  std::vector<store::WaitingTime> times;
  DK_TRY(scan_prefix<store::WaitingTime>(reader, need_rows_of(kWaitingTimeRows, uid),
                                         [&](std::string_view, store::WaitingTime&& row) {
                                           if (model::get_time(row.time()) <= after) return false;
                                           times.push_back(std::move(row));
                                           return true;
                                         }));
  std::ranges::reverse(times);
  return times;
}

Result<Verdict> may_end_wait(const store::Reader& reader, const FoundJob& job, Instant time,
                             NeedsState needs, Instant now) {
  // The clock was set back, and the time will be due again.
  if (time > model::get_time(job.state.last_instant())) return Verdict{Verdict::Action::Skip};
  StartRequest request{RunKind::Queued, time, now};
  request.needs = needs;
  request.has_awaited_needs = true;
  DK_ASSIGN(const auto waiting, read_message<store::WaitingTime>(
                                    reader, need_row_key(kWaitingTimeRows, job.state.uid(), time)));
  DK_ASSIGN(const auto cluster, read_cluster(reader));
  const bool is_ordered = cluster_version_of(cluster) >= kOrderedWaitsVersion;
  // The max_wait of needs that were all removed is unknown.
  const Duration longest_wait = is_ordered && job.definition.needs().empty()
                                    ? model::kMaxWaitLimit
                                    : longest_wait_of(job.definition);
  // After max_wait, `concurrency` decides as usual. But an old time never replaces a newer run.
  request.is_catching_up = now < model::get_time(waiting.since()) + longest_wait ||
                           concurrency_of(job.definition) == Concurrency::Replace;
  request.ignores_rivals = needs != NeedsState::Met;
  DK_ASSIGN(const auto facts, read_start_facts(reader, job.definition, job.state, request));
  // Its nodes are not chosen yet, so a rival on any node may be in its way.
  if (!facts.rivals.taken.nodes.empty())
    request.node_holder = facts.rivals.taken.nodes.begin()->second;
  Verdict verdict = may_start(facts, request);
  if (!verdict.starts() && verdict.action != Verdict::Action::Queue) return verdict;
  // One turn at a time, so that times start in order, and each sees the run of the one before.
  DK_ASSIGN(const auto turns, read_turns(reader, job.state.uid()));
  DK_ASSIGN(const bool is_behind, turns.empty() && is_ordered
                                      ? has_older_released_time(reader, job, time)
                                      : Result<bool>(!turns.empty()));
  if (!is_behind) return Verdict{};
  return Verdict{Verdict::Action::Wait, store::LedgerRow::QUEUED};
}

}  // namespace dkron::state
