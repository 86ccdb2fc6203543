#include "coordination/recover/committed_state.h"

#include <algorithm>
#include <utility>

#include "coordination/recover/recovery.h"
#include "coordination/recover/replay.h"
#include "coordination/recover/state_source.h"
#include "lib/base/scratch.h"
#include "lib/base/try.h"
#include "storage/store/generations.h"
#include "storage/store/keys.h"
#include "storage/store/offline.h"
#include "store.pb.h"

namespace dkron::recover {
namespace {

constexpr std::size_t kCopyAtOnceBytes = std::size_t{4} * 1024 * 1024;

// A view of a store of its own.
class CopyReader final : public store::Reader {
 public:
  CopyReader(std::unique_ptr<Scratch> scratch, std::unique_ptr<store::Store> copy)
      : scratch_(std::move(scratch)), copy_(std::move(copy)) {}
  Result<std::optional<std::string>> get(std::string_view key) const override {
    return copy_->reader().get(key);
  }
  Result<void> scan(std::string_view from, std::string_view to,
                    const Visitor& visit) const override {
    return copy_->reader().scan(from, to, visit);
  }

 private:
  const std::unique_ptr<Scratch> scratch_;  // Goes last.
  const std::unique_ptr<store::Store> copy_;
};

std::uint64_t last_index_of(const raft::LogContents& log, LogExtent extent) {
  return extent == LogExtent::Whole ? log.last_index() : log.certain_index;
}

bool has_commands(const raft::LogContents& log, std::uint64_t after, std::uint64_t last) {
  return std::any_of(log.entries.begin(), log.entries.end(), [&](const raft::LoggedEntry& entry) {
    return entry.index > after && entry.index <= last &&
           entry.kind == raft::LoggedEntry::Kind::Commands;
  });
}

// The rows of a state that is half restored lie where copy() does not reach.
Result<void> check_not_half_restored(const store::Reader& state) {
  auto row = state.get(store::keys::kRestore);
  if (!row) return fail(row.error());
  store::RestoreState restore;
  if (!*row || !restore.ParseFromString(**row) || restore.id() == 0) return {};
  return fail(ErrorCode::Unavailable,
              "a snapshot restore is in progress, and this server has not applied all committed "
              "entries. Try again, or run `dkron recover` first if quorum is permanently lost");
}

Result<void> copy(const store::Reader& from, store::Store* to) {
  // The rows must stay in their generation, because the log may erase an earlier one.
  DK_ASSIGN(const auto generation, from.get(store::kGenerationKey));
  if (generation) to->batch().put(store::kGenerationKey, *generation);
  DK_TRY(to->commit());
  Result<void> written;
  std::size_t size_bytes = 0;
  auto scanned = from.scan("", store::kGenerationKey, [&](auto key, auto value) {
    to->batch().put(key, value);
    size_bytes += key.size() + value.size();
    if (size_bytes < kCopyAtOnceBytes) return true;
    size_bytes = 0;
    written = to->commit();
    return written.has_value();
  });
  if (!scanned) return scanned;
  return written ? to->commit() : written;
}

Result<void> replay_into(store::Store& copy, const raft::LogContents& log, std::uint64_t last) {
  auto machine = state::Machine::open(copy, [](state::Changes, std::uint64_t) {});
  if (!machine) return fail(machine.error());
  if (auto replayed = replay(**machine, log, last); !replayed) return fail(replayed.error());
  return {};
}

// Applies the log up to `last` to the copy of a state.
Result<std::unique_ptr<store::Reader>> catch_up(std::unique_ptr<Scratch> scratch,
                                                std::unique_ptr<store::Store> copy,
                                                const raft::LogContents& log, std::uint64_t last) {
  DK_TRY(replay_into(*copy, log, last));
  return std::make_unique<CopyReader>(std::move(scratch), std::move(copy));
}

}  // namespace

Result<std::unique_ptr<store::Store>> open_copy(const Path& data, const raft::LogContents& log,
                                                const Path& target) {
  const auto found = find_state(data, log);
  if (!found) return fail(found.error());
  if (!found->database.empty()) {
    auto copied = store::copy_offline(found->database, target / "db");
    if (!copied) return fail(copied.error());
  }
  return store::Store::open(target);
}

Result<std::unique_ptr<store::Reader>> read_committed_state(const store::Store& live,
                                                            const Path& data, LogExtent extent) {
  if (auto made = make_directories(preparation(data)); !made) return fail(made.error());
  auto scratch = Scratch::make(preparation(data));
  if (!scratch) return fail(scratch.error());
  // The log first: what the state has seen by then is not applied again.
  const auto log = raft::read_log_despite_damage(data / "raft", (*scratch)->path() / "raft");
  if (!log) return fail(log.error());
  auto state = live.snapshot();
  const auto applied = read_applied_index(*state);
  if (!applied) return fail(applied.error());
  const std::uint64_t last = last_index_of(*log, extent);
  if (!has_commands(*log, *applied, last)) return state;
  if (auto checked = check_not_half_restored(*state); !checked) return fail(checked.error());
  // Linking the files is far faster than copying the rows, but the server may replace a file.
  if (auto linked = open_copy(data, *log, (*scratch)->path() / "linked")) {
    const auto linked_index = read_applied_index((*linked)->reader());
    if (linked_index && *linked_index <= last)
      return catch_up(std::move(*scratch), std::move(*linked), *log, last);
  }
  auto store = store::Store::open((*scratch)->path());
  if (!store) return fail(store.error());
  if (auto copied = copy(*state, store->get()); !copied) return fail(copied.error());
  return catch_up(std::move(*scratch), std::move(*store), *log, last);
}

Result<std::unique_ptr<store::Reader>> read_stopped_state(const Path& data, LogExtent extent,
                                                          std::string* problem) {
  if (auto finished = check_finished(data); !finished) return fail(finished.error());
  auto scratch = Scratch::make();
  if (!scratch) return fail(scratch.error());
  auto log = raft::read_log_despite_damage(data / "raft", (*scratch)->path() / "raft");
  if (log) {
    *problem = log->damage;
  } else {
    *problem = log.error().message;
    log = raft::LogContents();
  }
  auto store = open_copy(data, *log, (*scratch)->path());
  if (!store) return fail(store.error());
  return catch_up(std::move(*scratch), std::move(*store), *log, last_index_of(*log, extent));
}

Result<StateCopy> copy_held_state(const Path& data, const raft::LogContents& log) {
  if (auto made = make_directories(preparation(data)); !made) return fail(made.error());
  auto scratch = Scratch::make(preparation(data));
  if (!scratch) return fail(scratch.error());
  auto store = open_copy(data, log, (*scratch)->path());
  if (!store) return fail(store.error());
  if (auto replayed = replay_into(**store, log, log.last_index()); !replayed)
    return fail(replayed.error());
  return StateCopy{std::move(*scratch), std::move(*store)};
}

}  // namespace dkron::recover
