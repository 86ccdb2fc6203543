// Storing and trimming executions.
//
// An output has a row of its own, so that a list of executions does not read it. Only the short
// output of a success is part of the execution's row, which saves most runs a row.
#include <algorithm>
#include <utility>
#include <vector>

#include "core/state/machine.h"
#include "core/state/runs/rules.h"
#include "domain/model/rows.h"
#include "storage/store/keys.h"

namespace dkron::state {

namespace keys = store::keys;
using model::get_time;

namespace {

constexpr std::size_t kShortOutputBytes = 256;  // Part of the replicated semantics.
constexpr ClusterVersion kKeptLostAttemptsVersion = 11;

// An execution that is beyond the number to keep.
struct Surplus {
  Surplus(std::string_view row_key, const store::Execution& row)
      : key(row_key),
        group(row.group()),
        is_lost(row.lost()),
        has_output_row(row.short_output().empty()) {}

  std::string key;
  std::int64_t group;
  bool is_lost;
  bool has_output_row;
};

// Returns false for a lost attempt of an open run. It stays, because its real result needs the row,
// and can save the run a retry.
Result<bool> erase_surplus(Txn& txn, const Surplus& execution, store::JobState* state) {
  if (execution.is_lost) {
    DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
    DK_ASSIGN(const auto open, txn.batch().get(keys::group(state->uid(), execution.group)));
    if (open && version >= kKeptLostAttemptsVersion) return false;
  }
  txn.batch().erase(execution.key);
  // The key of an output differs only in its first letter.
  if (execution.has_output_row) txn.batch().erase('o' + execution.key.substr(1));
  state->set_execution_count(state->execution_count() - 1);
  return true;
}

// Whether a run was launched after all results of its job, so that none of them can be its own.
// This saves most runs a lookup in every level of the store.
bool is_after_all_results(const store::DoneCommand& result, const store::JobState& state) {
  return result.success() && result.attempt() == 1 && result.group() > state.status_group() &&
         Instant::from_unix_nanos(result.group()) >
             std::max(get_time(state.last_success()), get_time(state.last_error()));
}

// Erases the oldest executions of backfills beyond half of `keep`, until at most `keep` executions
// are left. This keeps a long backfill from displacing all regular runs.
Result<void> erase_backfill_executions(Txn& txn, std::uint32_t keep, store::JobState* state) {
  std::vector<Surplus> backfilled;
  const std::string rows = store::keys::executions_of(state->uid());
  DK_TRY(txn.batch().scan(
      rows, store::keys::end_of(rows), [&backfilled](std::string_view key, std::string_view value) {
        store::Execution row;
        if (row.ParseFromArray(value.data(), static_cast<int>(value.size())) && row.is_backfill())
          backfilled.emplace_back(key, row);
        return true;
      }));
  const std::size_t share = (keep + 1) / 2;
  for (std::size_t i = 0; i + share < backfilled.size() && state->execution_count() > keep; ++i)
    DK_TRY(erase_surplus(txn, backfilled[i], state));
  return {};
}

struct Trimmed {
  std::int64_t stopped_at = 0;  // The group of the first execution after the surplus.
  std::int64_t oldest = 0;      // The same, or the group of one that stays.
};

// Erases from the group `from` on, until `keep` are left besides those that must stay.
Result<Trimmed> erase_executions(Txn& txn, std::int64_t from, std::uint32_t keep,
                                 store::JobState* state) {
  const std::size_t excess = state->execution_count() - keep;
  std::vector<Surplus> surplus;
  store::Execution row;
  bool readable = true;
  DK_TRY(txn.batch().scan(
      keys::executions_from(state->uid(), from), keys::end_of(keys::executions_of(state->uid())),
      [&](std::string_view key, std::string_view value) {
        readable = row.ParseFromArray(value.data(), static_cast<int>(value.size()));
        if (surplus.size() == excess || !readable) return false;
        surplus.emplace_back(key, row);
        return true;
      }));
  if (!readable) return fail(ErrorCode::Corrupt, "store: unreadable execution row");
  Trimmed trimmed{row.group(), row.group()};
  for (const Surplus& execution : surplus) {
    DK_ASSIGN(const bool is_erased, erase_surplus(txn, execution, state));
    if (!is_erased) trimmed.oldest = std::min(trimmed.oldest, execution.group);
  }
  return trimmed;
}

}  // namespace

Result<void> put_execution(Txn& txn, const store::DoneCommand& command, const store::Execution& row,
                           store::JobState* state) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  const std::string key =
      keys::execution(command.uid(), command.group(), command.node(), command.attempt());
  bool is_new = version >= kCompactRunsVersion && is_after_all_results(command, *state);
  if (!is_new) {
    DK_ASSIGN(const auto present, txn.batch().get(key));
    is_new = !present;
  }
  const std::string& output = command.output();
  std::string bytes = to_row_bytes(row);
  if (version >= kCompactRunsVersion && is_new && row.success() &&
      output.size() <= kShortOutputBytes) {
    store::Execution addition;  // Protobuf merges concatenated messages.
    addition.set_short_output(output);
    addition.AppendToString(&bytes);
  } else if (!output.empty()) {
    txn.batch().put(keys::output(command.uid(), command.group(), command.node(), command.attempt()),
                    output);
  }
  txn.batch().put(key, bytes);
  if (is_new) state->set_execution_count(state->execution_count() + 1);
  // Newer runs may have finished first, and trimming must not start after this one.
  if (command.group() < state->oldest_group()) state->set_oldest_group(command.group());
  return {};
}

// Keeps the newest executions, and trims once there are a quarter too many. Groups are times, so
// those of a clock that was far ahead would long count as the newest. They are erased first.
Result<void> trim_executions(Txn& txn, const store::DoneCommand& newest,
                             const store::JobDefinition& definition, store::JobState* state,
                             bool is_backfill) {
  const std::uint32_t wanted = std::min(definition.keep_executions(), model::kKeepExecutionsLimit);
  const std::uint32_t keep = wanted == 0 ? kDefaultKeepExecutions : wanted;
  if (state->execution_count() <= keep + std::max(keep / 4, 1U)) return {};
  if (is_backfill) DK_TRY(erase_backfill_executions(txn, keep, state));
  const Instant present =
      std::max(get_time(newest.now()), Instant::from_unix_nanos(newest.group()));
  const Duration ahead = (present + kClockBack) - Instant::from_unix(0);
  DK_TRY(erase_executions(txn, ahead.count(), keep, state));
  DK_ASSIGN(const auto trimmed, erase_executions(txn, state->oldest_group(), keep, state));
  state->set_oldest_group(trimmed.oldest);
  return remember_erased_run(txn, std::min(trimmed.stopped_at, ahead.count()) - 1, state);
}

}  // namespace dkron::state
