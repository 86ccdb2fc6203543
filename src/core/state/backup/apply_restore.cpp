// A snapshot becomes the state: its rows are written beside the present ones, page by page, and one
// command makes them count on every server at the same index. What is not needed any more, or never
// came to be the state, is erased in pages as well.
//
// Rows come from outside, so none is believed: one that the state machine could stumble over is
// refused here, and whether rows fit together is checked (check.h) before FinishRestore is
// proposed.
#include <algorithm>

#include "core/state/applier.h"
#include "core/state/check.h"
#include "core/state/machine.h"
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

}  // namespace

Result<store::RestoreState> Applier::restore_state() {
  auto row = find<store::RestoreState>(std::string(keys::kRestore));
  if (!row) return fail(row.error());
  return row->value_or(store::RestoreState());
}

Result<raft::Outcome> Applier::begin_restore(const store::BeginRestoreCommand& command) {
  auto restore = restore_state();
  if (!restore) return fail(restore.error());
  if (command.id() == 0) return refuse(ErrorCode::InvalidArgument, "the restore has no ID");
  if (restore->id() == command.id()) return Outcome{};
  if (restore->finished_id() == command.id()) return refuse(ErrorCode::Conflict, kOtherRestore);
  if (restore->doomed_size() >= kDoomedLimit) {
    return refuse(ErrorCode::Overloaded,
                  "the data of earlier restores is still being deleted; try again later");
  }
  give_up(&*restore);
  restore->set_last_generation(restore->last_generation() + 1);
  restore->set_generation(restore->last_generation());
  restore->set_id(command.id());
  put(std::string(keys::kRestore), *restore);
  return Outcome{};
}

Result<raft::Outcome> Applier::restore_rows(const store::RestoreRowsCommand& command) {
  auto restore = restore_state();
  if (!restore) return fail(restore.error());
  if (command.id() == 0 || restore->id() != command.id())
    return refuse(ErrorCode::Conflict, kOtherRestore);
  if (command.page() <= restore->pages()) return Outcome{};
  if (command.page() != restore->pages() + 1) {
    return refuse(ErrorCode::Conflict, "an earlier part of the snapshot is missing");
  }
  store::GenerationBatch beside(batch_, restore->generation());
  std::string_view rest = command.rows();
  while (!rest.empty()) {
    std::string_view key, value;
    if (!store::take_row(&rest, &key, &value) || !restore_row(key, value, &*restore, &beside)) {
      return refuse(ErrorCode::InvalidArgument, "a row of the snapshot cannot be restored");
    }
  }
  restore->set_pages(command.page());
  put(std::string(keys::kRestore), *restore);
  return Outcome{};
}

// Revisions are places in this group's log, so the rows get new ones: whatever was planned, cached
// or read of the state before fits to none of them.
bool Applier::restore_row(std::string_view key, std::string_view value,
                          store::RestoreState* restore, store::Batch* beside) const {
  if (!is_readable_row(key, value)) return false;
  const auto take_uid = [restore](std::uint64_t uid) {
    restore->set_last_uid(std::max(restore->last_uid(), uid));
    return uid < kUidLimit;
  };
  switch (key[0]) {
    case 'j': {
      store::JobDefinition definition;
      definition.ParseFromArray(value.data(), static_cast<int>(value.size()));
      definition.set_revision(index_);
      definition.set_schedule_revision(index_);
      beside->put(key, to_row_bytes(definition));
      return definition.uid() != 0 && take_uid(definition.uid()) &&
             key == keys::definition(definition.name());
    }
    case 's': {
      store::JobState state;
      state.ParseFromArray(value.data(), static_cast<int>(value.size()));
      state.set_version(index_);
      state.clear_open_groups();  // See lose_run().
      beside->put(key, to_row_bytes(state));
      return key == keys::state(state.uid());
    }
    case 'g': {
      store::OpenGroup group;
      group.ParseFromArray(value.data(), static_cast<int>(value.size()));
      beside->put(key, value);
      return key == keys::group(keys::read_u64(key.substr(2)), group.group());
    }
    case 'm': {
      store::ClusterState cluster;
      return key == keys::kCluster &&
             cluster.ParseFromArray(value.data(), static_cast<int>(value.size())) &&
             take_uid(cluster.last_uid());
    }
    // Whoever would start the children does not know whether they ran since.
    case 'f': return true;
    case 'q':
    case 'r': return false;
    default: beside->put(key, value); return true;
  }
}

Result<raft::Outcome> Applier::settle_restore(const store::SettleRestoreCommand& command) {
  auto restore = restore_state();
  if (!restore) return fail(restore.error());
  if (command.id() != 0 && restore->finished_id() == command.id()) return accept(progress(true));
  if (command.id() == 0 || restore->id() != command.id())
    return refuse(ErrorCode::Conflict, kOtherRestore);
  store::GenerationBatch beside(batch_, restore->generation());
  std::vector<store::OpenGroup> groups;
  auto scanned =
      beside.scan("g/", keys::end_of("g/"), [&](std::string_view key, std::string_view value) {
        store::OpenGroup& group = groups.emplace_back();
        group.ParseFromArray(value.data(), static_cast<int>(value.size()));
        group.set_uid(keys::read_u64(key.substr(2)));
        return groups.size() < kRunsLostAtOnce;
      });
  if (!scanned) return fail(scanned.error());
  Changes nobody_sees;
  Applier applier(beside, index_, nobody_sees);
  for (store::OpenGroup& group : groups) {
    if (auto lost = applier.lose_run(std::move(group), get_time(command.now())); !lost)
      return fail(lost.error());
  }
  if (auto ended = applier.abandon_backfills(command.now(), "a snapshot restore"); !ended)
    return fail(ended.error());
  return accept(progress(groups.size() < kRunsLostAtOnce));
}

// Its node would otherwise be ordered to run it again. Retries that wait end with it, so does who
// waits for its end, and no children follow. When the node has the real result, that replaces the
// loss as any other (late_result).
Result<void> Applier::lose_run(store::OpenGroup group, Instant now) {
  const std::string key = keys::group(group.uid(), group.group());
  auto state = find<store::JobState>(keys::state(group.uid()));
  if (!state) return fail(state.error());
  auto definition =
      find<store::JobDefinition>(keys::definition(*state ? (*state)->name() : std::string()));
  if (!definition) return fail(definition.error());
  if (!*state || !*definition) {
    batch_.erase(key);
    return {};
  }
  for (store::Target& target : *group.mutable_targets()) {
    if (target.phase() == store::Target::OPEN) {
      store::DoneCommand done;
      done.set_uid(group.uid());
      done.set_group(group.group());
      done.set_node(target.node());
      done.set_attempt(target.attempt());
      if (target.has_started_at()) *done.mutable_started_at() = target.started_at();
      set_time(done.mutable_finished_at(), now);
      set_time(done.mutable_now(), now);
      done.set_lost(true);
      done.set_output(kLostOutput);
      done.set_output_bytes(done.output().size());
      const store::Execution row = execution_row(done, (*definition)->name(), &group);
      if (auto stored = store_result(done, row, &**state); !stored) return stored;
      target.set_success(false);
    }
    target.set_phase(store::Target::FINAL);
  }
  (*state)->set_open_groups(1);
  auto rivals = rivals_of(**definition, **state);
  if (!rivals) return fail(rivals.error());
  for (FoundJob& rival : *rivals) {
    store::JobState* waiting = rival.state.uid() == group.uid() ? &**state : &rival.state;
    if (!waiting->is_queued()) continue;
    if (waiting->has_queued_instant()) {
      auto settled =
          settle_queued(waiting->uid(), waiting->queued_instant(), store::LedgerRow::RESTORED, 0);
      if (!settled) return settled;
    }
    stop_waiting(waiting);
    put_state(rival.definition, waiting);
  }
  return close_group(**definition, group, &**state);
}

Result<raft::Outcome> Applier::finish_restore(const store::FinishRestoreCommand& command) {
  auto restore = restore_state();
  if (!restore) return fail(restore.error());
  if (command.id() != 0 && restore->finished_id() == command.id()) return Outcome{};
  if (command.id() == 0 || restore->id() != command.id())
    return refuse(ErrorCode::Conflict, kOtherRestore);
  if (restore->pages() != command.pages()) {
    return refuse(ErrorCode::Conflict,
                  "more snapshot data arrived while the snapshot was being verified");
  }
  const auto old_generation = store::read_generation(batch_);
  if (!old_generation) return fail(old_generation.error());
  auto cluster_state = cluster();
  if (!cluster_state) return fail(cluster_state.error());
  cluster_state->set_last_uid(std::max(cluster_state->last_uid(), restore->last_uid()));
  put(std::string(keys::kCluster), *cluster_state);

  const std::uint32_t generation = restore->generation();
  if (auto kept = carry_over_access(generation); !kept) return fail(kept.error());
  restore->clear_id();
  give_up(&*restore);
  restore->add_doomed(*old_generation);
  restore->set_finished_id(command.id());
  *restore->mutable_decided_until() = command.decided_until();
  put(std::string(keys::kRestore), *restore);
  batch_.put(store::kGenerationKey, store::generation_value(generation));
  changes_.push_back(StateReplaced{});
  return Outcome{};
}

Result<raft::Outcome> Applier::give_up_restore(const store::GiveUpRestoreCommand& command) {
  auto restore = restore_state();
  if (!restore) return fail(restore.error());
  if (command.id() == 0 || restore->id() != command.id()) return Outcome{};
  give_up(&*restore);
  put(std::string(keys::kRestore), *restore);
  return Outcome{};
}

Result<raft::Outcome> Applier::erase_rows(const store::EraseRowsCommand& command) {
  auto restore = restore_state();
  if (!restore) return fail(restore.error());
  auto& doomed = *restore->mutable_doomed();
  const auto found = std::find(doomed.begin(), doomed.end(), command.generation());
  if (found == doomed.end()) return accept(progress(true));
  std::vector<std::string> rows;
  std::size_t bytes = 0;
  std::string next;
  auto scanned = batch_.scan(store::in_generation(command.generation(), command.from()),
                             store::in_generation(command.generation() + 1, ""),
                             [&](std::string_view address, std::string_view value) {
                               if (rows.size() >= kRowsErasedAtOnce || bytes > kBytesErasedAtOnce) {
                                 next = store::key_of_address(address);
                                 return false;
                               }
                               rows.emplace_back(address);
                               bytes += value.size();
                               return true;
                             });
  if (!scanned) return fail(scanned.error());
  for (const std::string& address : rows) batch_.erase(address);
  // Rows before `from` would stay for ever, so whoever begins in the midst does not end it.
  const bool is_done = next.empty() && command.from().empty();
  if (is_done) {
    doomed.erase(found);
    put(std::string(keys::kRestore), *restore);
  }
  return accept(progress(is_done, std::move(next)));
}

}  // namespace dkron::state
