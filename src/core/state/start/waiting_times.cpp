#include "core/state/start/waiting_times.h"

#include <algorithm>

#include "core/state/definitions/max_wait.h"
#include "core/state/typed_rows.h"
#include "domain/model/rows.h"

namespace dkron::state {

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
  // After max_wait, `concurrency` decides as usual. But an old time never replaces a newer run.
  request.is_catching_up =
      now < model::get_time(waiting.since()) + longest_wait_of(job.definition) ||
      concurrency_of(job.definition) == Concurrency::Replace;
  request.ignores_rivals = needs != NeedsState::Met;
  DK_ASSIGN(const auto facts, read_start_facts(reader, job.definition, job.state, request));
  // Its nodes are not chosen yet, so a rival on any node may be in its way.
  if (!facts.rivals.taken.nodes.empty())
    request.node_holder = facts.rivals.taken.nodes.begin()->second;
  const Verdict verdict = may_start(facts, request);
  if (!verdict.starts() && verdict.action != Verdict::Action::Queue) return verdict;
  // One turn at a time, so that times start in order, and each sees the run of the one before.
  DK_ASSIGN(const auto turns, read_turns(reader, job.state.uid()));
  if (turns.empty()) return Verdict{};
  return Verdict{Verdict::Action::Wait, store::LedgerRow::QUEUED};
}

}  // namespace dkron::state
