// A snapshot becomes the state: its rows are written beside the present ones, page by page, and one
// command makes them count on every server at the same index. What is not needed any more, or never
// came to be the state, is erased in pages as well.
//
// Rows come from outside, so none is believed: one that the state machine could stumble over is
// refused here, and whether rows fit together is checked (check.h) before FinishRestore is
// proposed.
#include <algorithm>

#include "core/state/backfill/rules.h"
#include "core/state/backup/rules.h"
#include "core/state/history/rules.h"
#include "core/state/machine.h"
#include "core/state/owed/rules.h"
#include "core/state/pipelines/rules.h"
#include "core/state/pipelines/version9/rules.h"
#include "core/state/pools/rules.h"
#include "core/state/runs/late_outcome.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/runs/no_start.h"
#include "core/state/runs/open_run.h"
#include "core/state/runs/rules.h"
#include "core/state/start/need_status.h"
#include "core/state/subject.h"
#include "domain/model/rows.h"
#include "storage/store/generations.h"
#include "storage/store/keys.h"
#include "storage/store/row_bytes.h"

namespace dkron::state {

namespace keys = store::keys;
using model::get_time;
using model::set_time;

namespace {

// Of generations that wait to be erased; each is a restore that came to nothing.
constexpr int kDoomedLimit = 64;
constexpr std::size_t kBytesErasedAtOnce = std::size_t{4} * 1024 * 1024;
// Beyond it the numbers of foreign runs begin (node/own_runs.cpp).
constexpr std::uint64_t kUidLimit = std::uint64_t{1} << 62;
constexpr const char* kOtherRestore =
    "this restore was aborted, or another restore has replaced it";
constexpr const char* kWaitingOutput =
    "the run was waiting for a slot when the snapshot was taken; it is unknown whether it ran";
constexpr const char* kLostOutput =
    "the run was in progress when the snapshot was taken; its result is unknown";

void give_up(store::RestoreState* restore) {
  if (restore->id() != 0) restore->add_doomed(restore->generation());
  restore->clear_id();
  restore->clear_generation();
  restore->clear_pages();
  restore->clear_last_uid();
}

store::ProgressAnswer progress(bool is_done, std::string next = {}) {
  store::ProgressAnswer answer;
  answer.set_is_done(is_done);
  answer.set_next(std::move(next));
  return answer;
}

bool restore_row(Txn& txn, ClusterVersion version, std::string_view key, std::string_view value,
                 store::RestoreState* restore, store::Batch* beside) {
  if (!is_archived(key) || !is_readable_row(key, value)) return false;
  const RowKind& kind = *find_row_kind(key);
  RestoredRow row{key, std::string(value), txn.index(), version};
  if (kind.adapt != nullptr && !kind.adapt(&row)) return false;
  restore->set_last_uid(std::max(restore->last_uid(), row.used_uid));
  if (kind.restore != Restore::Dropped) beside->put(key, row.value);
  return row.used_uid < kUidLimit;
}

// Its node would otherwise be ordered to run it again. Retries that wait end with it, so does who
// waits for its end, and no children follow. When the node has the real result, that replaces the
// loss as any other (late_result).
Result<void> lose_run(Txn& txn, store::OpenGroup group, Instant now) {
  const std::string key = keys::group(group.uid(), group.group());
  DK_ASSIGN(auto state, txn.find<store::JobState>(keys::state(group.uid())));
  DK_ASSIGN(auto definition, txn.find<store::JobDefinition>(
                                 keys::definition(state ? state->name() : std::string())));
  if (!state || !definition) {
    txn.batch().erase(key);
    return {};
  }
  // A scheduled time has its ledger row. Other waiting runs are recorded as lost.
  if (is_scheduled(group) && !is_complete(group) && is_unstarted(group))
    DK_TRY(skip_waiting_run(txn, store::LedgerRow::RESTORED, now, &group, &*state));
  for (store::Target& target : *group.mutable_targets()) {
    if (target.phase() == store::Target::OPEN || target.phase() == store::Target::WAITING) {
      const store::DoneCommand done = lost_result(
          group, target, target.phase() == store::Target::OPEN ? kLostOutput : kWaitingOutput, now);
      store::Execution row = execution_row(done, definition->name(), &group);
      DK_TRY(make_start_unique(txn, done, *state, &row));
      DK_TRY(link_attempt(txn, group, target, &row));
      DK_TRY(count_attempt(txn, done, target, &group, &row));
      DK_TRY(store_result(txn, done, row, &*state));
      target.set_success(false);
    }
    target.set_phase(store::Target::FINAL);
  }
  state->set_open_groups(1);
  DK_ASSIGN(auto rivals, rivals_of(txn.batch(), *definition, *state));
  for (FoundJob& rival : rivals) {
    store::JobState* waiting = rival.state.uid() == group.uid() ? &*state : &rival.state;
    if (!waiting->is_queued()) continue;
    if (waiting->has_queued_instant())
      DK_TRY(settle_queued(txn, waiting->queued_instant(), store::LedgerRow::RESTORED, 0, now,
                           waiting));
    stop_waiting(waiting);
    txn.put_state(rival.definition, waiting);
  }
  DK_TRY(close_group(txn, *definition, group, &*state));
  if (group.has_scheduled_at())
    DK_TRY(doubt_restored_time(txn, group.uid(), get_time(group.scheduled_at())));
  return version9::block_below(txn, root_of(group), definition->name(), now);
}

// A time that was queued in the snapshot may have run since.
Result<void> note_if_queued(Txn& restored, std::string_view key, std::string_view value) {
  store::LedgerRow row;
  if (!key.starts_with("l/") || !parse_into(value, &row) ||
      row.outcome() != store::LedgerRow::SKIPPED ||
      (row.reason() != store::LedgerRow::QUEUED && !is_awaiting_needs(row)))
    return {};
  return note_uncertain_times(restored, keys::read_u64(key.substr(2)), row.first());
}

// The latest scheduled time that may have run. Outcomes far ahead of `now` had a wrong clock.
Result<Instant> find_decided_until(Txn& txn, const store::RestoreState& restore, Instant now) {
  Instant latest = now;
  const auto add = [&](const store::Time& time) {
    if (get_time(time) - now <= kClockBack) latest = std::max(latest, get_time(time));
    return true;
  };
  add(restore.decided_until());
  DK_TRY(txn.read<store::Time>(kDeletedUntilKey).transform(add));
  DK_TRY(scan_prefix<store::JobState>(txn.batch(), "s/",
                                      [&](auto, auto job) { return add(job.last_instant()); }));
  return latest;
}

}  // namespace

Result<void> remember_deleted_outcomes(Txn& txn, std::uint64_t uid) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  DK_ASSIGN(const auto job, txn.read<store::JobState>(keys::state(uid)));
  DK_ASSIGN(const auto latest, txn.read<store::Time>(kDeletedUntilKey));
  if (version >= 9 && get_time(job.last_instant()) > get_time(latest))
    txn.put(kDeletedUntilKey, job.last_instant());
  return {};
}

Result<void> check_restore_id(const store::RestoreState& restore, std::uint64_t id) {
  if (id == 0 || restore.id() != id) return fail(ErrorCode::Conflict, kOtherRestore);
  return {};
}

Result<void> lose_runs(Txn& restored, std::uint64_t uid, Instant now) {
  DK_ASSIGN(auto groups, list_messages<store::OpenGroup>(restored.batch(), keys::groups_of(uid)));
  for (store::OpenGroup& group : groups) {
    group.set_uid(uid);
    DK_TRY(lose_run(restored, std::move(group), now));
  }
  return restored.run_deferred();
}

Result<Outcome> apply_begin_restore(Txn& txn, const store::BeginRestoreCommand& command) {
  DK_ASSIGN(auto restore, txn.read<store::RestoreState>(keys::kRestore));
  if (command.id() == 0) return refuse(ErrorCode::InvalidArgument, "the restore has no ID");
  if (restore.id() == command.id()) return Outcome{};
  if (restore.finished_id() == command.id()) return refuse(ErrorCode::Conflict, kOtherRestore);
  if (restore.doomed_size() >= kDoomedLimit) {
    return refuse(ErrorCode::Overloaded,
                  "the data of earlier restores is still being deleted; try again later");
  }
  give_up(&restore);
  restore.set_last_generation(restore.last_generation() + 1);
  restore.set_generation(restore.last_generation());
  restore.set_id(command.id());
  txn.put(keys::kRestore, restore);
  return Outcome{};
}

Result<Outcome> apply_restore_rows(Txn& txn, const store::RestoreRowsCommand& command) {
  DK_ASSIGN(auto restore, txn.read<store::RestoreState>(keys::kRestore));
  if (command.id() == 0 || restore.id() != command.id())
    return refuse(ErrorCode::Conflict, kOtherRestore);
  if (command.page() <= restore.pages()) return Outcome{};
  if (command.page() != restore.pages() + 1) {
    return refuse(ErrorCode::Conflict, "an earlier part of the snapshot is missing");
  }
  store::GenerationBatch beside(txn.batch(), restore.generation());
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  Changes unpublished;
  Txn restored(beside, txn.index(), unpublished);
  std::string_view rest = command.rows();
  while (!rest.empty()) {
    std::string_view key, value;
    if (!store::take_row(&rest, &key, &value) ||
        !restore_row(txn, version, key, value, &restore, &beside)) {
      return refuse(ErrorCode::InvalidArgument, "a row of the snapshot cannot be restored");
    }
    DK_TRY(note_if_queued(restored, key, value));
  }
  restore.set_pages(command.page());
  txn.put(keys::kRestore, restore);
  return Outcome{};
}

Result<Outcome> apply_settle_restore(Txn& txn, const store::SettleRestoreCommand& command) {
  DK_ASSIGN(auto restore, txn.read<store::RestoreState>(keys::kRestore));
  if (command.id() != 0 && restore.finished_id() == command.id()) return accept(progress(true));
  if (command.id() == 0 || restore.id() != command.id())
    return refuse(ErrorCode::Conflict, kOtherRestore);
  store::GenerationBatch beside(txn.batch(), restore.generation());
  std::vector<store::OpenGroup> groups;
  DK_TRY(beside.scan("g/", keys::end_of("g/"), [&](std::string_view key, std::string_view value) {
    store::OpenGroup& group = groups.emplace_back();
    group.ParseFromArray(value.data(), static_cast<int>(value.size()));
    group.set_uid(keys::read_u64(key.substr(2)));
    return groups.size() < kRunsLostAtOnce;
  }));
  Changes nobody_sees;
  Txn restored(beside, txn.index(), nobody_sees);
  for (store::OpenGroup& group : groups)
    DK_TRY(lose_run(restored, std::move(group), get_time(command.now())));
  DK_TRY(abandon_backfills(restored, command.now(), "a snapshot restore"));
  bool is_done = groups.size() < kRunsLostAtOnce;
  if (is_done) {
    DK_ASSIGN(is_done, end_restored_pipelines(restored, get_time(command.now())));
  }
  DK_TRY(restored.run_deferred());
  DK_TRY(write_run_index(restored));
  return accept(progress(is_done));
}

Result<Outcome> apply_finish_restore(Txn& txn, const store::FinishRestoreCommand& command) {
  DK_ASSIGN(auto restore, txn.read<store::RestoreState>(keys::kRestore));
  if (command.id() != 0 && restore.finished_id() == command.id()) return Outcome{};
  if (command.id() == 0 || restore.id() != command.id())
    return refuse(ErrorCode::Conflict, kOtherRestore);
  if (restore.pages() != command.pages()) {
    return refuse(ErrorCode::Conflict,
                  "more snapshot data arrived while the snapshot was being verified");
  }
  DK_ASSIGN(const auto old_generation, store::read_generation(txn.batch()));
  DK_ASSIGN(auto cluster_state, txn.cluster());
  cluster_state.set_last_uid(std::max(cluster_state.last_uid(), restore.last_uid()));
  txn.put(keys::kCluster, cluster_state);
  if (cluster_version_of(cluster_state) >= 9)
    DK_TRY(raise_fence(txn, get_time(command.decided_until())));

  const std::uint32_t generation = restore.generation();
  for (const Subject& subject : subjects()) {
    if (subject.merge != nullptr) DK_TRY(subject.merge(txn, generation));
  }
  restore.clear_id();
  give_up(&restore);
  restore.add_doomed(old_generation);
  restore.set_finished_id(command.id());
  const Instant now = get_time(command.decided_until());
  const bool checks_jobs = cluster_version_of(cluster_state) >= 9;
  DK_ASSIGN(const Instant latest, checks_jobs ? find_decided_until(txn, restore, now) : now);
  set_time(restore.mutable_decided_until(), latest);
  txn.put(keys::kRestore, restore);
  txn.batch().put(store::kGenerationKey, store::generation_value(generation));
  txn.ancestry().reset();
  txn.publish(StateReplaced{});
  return Outcome{};
}

Result<Outcome> apply_give_up_restore(Txn& txn, const store::GiveUpRestoreCommand& command) {
  DK_ASSIGN(auto restore, txn.read<store::RestoreState>(keys::kRestore));
  if (command.id() == 0 || restore.id() != command.id()) return Outcome{};
  give_up(&restore);
  txn.put(keys::kRestore, restore);
  return Outcome{};
}

Result<Outcome> apply_erase_rows(Txn& txn, const store::EraseRowsCommand& command) {
  DK_ASSIGN(auto restore, txn.read<store::RestoreState>(keys::kRestore));
  auto& doomed = *restore.mutable_doomed();
  const auto found = std::find(doomed.begin(), doomed.end(), command.generation());
  if (found == doomed.end()) return accept(progress(true));
  std::vector<std::string> rows;
  std::size_t bytes = 0;
  std::string next;
  DK_TRY(txn.batch().scan(store::in_generation(command.generation(), command.from()),
                          store::in_generation(command.generation() + 1, ""),
                          [&](std::string_view address, std::string_view value) {
                            if (rows.size() >= kRowsErasedAtOnce || bytes > kBytesErasedAtOnce) {
                              next = store::key_of_address(address);
                              return false;
                            }
                            rows.emplace_back(address);
                            bytes += value.size();
                            return true;
                          }));
  for (const std::string& address : rows) txn.batch().erase(address);
  // Rows before `from` would stay for ever, so whoever begins in the midst does not end it.
  const bool is_done = next.empty() && command.from().empty();
  if (is_done) {
    doomed.erase(found);
    txn.put(keys::kRestore, restore);
  }
  return accept(progress(is_done, std::move(next)));
}

}  // namespace dkron::state
