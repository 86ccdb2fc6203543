#include "coordination/recover/state_source.h"

#include "core/state/backup/manifest.h"
#include "storage/store/keys.h"
#include "storage/store/offline.h"

namespace dkron::recover {
namespace {

// A server that works here may replace files while they are looked up.
constexpr int kAttempts = 3;

Result<std::uint64_t> read_whole(const Path& database) {
  auto state = store::open_offline(database);
  if (!state) return fail(state.error());
  if (auto verified = store::verify_offline(database); !verified) return fail(verified.error());
  return read_applied_index(**state);
}

Result<std::uint64_t> read_database(const Path& database) {
  auto applied = read_whole(database);
  for (int i = 1; i < kAttempts && !applied && applied.error().code != ErrorCode::NotFound; ++i) {
    applied = read_whole(database);
  }
  return applied;
}

bool reaches(const raft::LogContents& log, std::uint64_t applied) {
  if (applied >= log.last_index()) return true;
  return !log.entries.empty() && log.entries.front().index <= applied + 1 &&
         log.entries.back().index == log.last_index();
}

std::string gap_text(const raft::LogContents& log, std::uint64_t applied) {
  std::string text = "failed to get log at index " + std::to_string(applied + 1) +
                     ": log not found (the state includes entries up to index " +
                     std::to_string(applied) + ", and the log ";
  if (log.entries.empty()) return text + "is empty)";
  return text + "starts at index " + std::to_string(log.entries.front().index) + ")";
}

}  // namespace

Result<std::uint64_t> read_applied_index(const store::Reader& state) {
  auto row = state.get(store::keys::kApplied);
  if (!row) return fail(row.error());
  return *row ? store::keys::read_u64(**row) : 0;
}

Result<StateSource> find_state(const Path& data, const raft::LogContents& log) {
  StateSource source{data / "store" / "db", 0, {}};
  const auto applied = read_database(source.database);
  const bool is_there = applied || applied.error().code != ErrorCode::NotFound;
  if (applied && reaches(log, *applied)) {
    source.applied_index = *applied;
    return source;
  }
  if (!applied && is_there)
    source.damage = "the state on disk is damaged: " + applied.error().message;
  std::string reason = applied ? gap_text(log, *applied) : applied.error().message;
  if (log.snapshot && !log.snapshot->manifest.empty()) {
    const auto manifest = state::parse_manifest(log.snapshot->manifest);
    if (!manifest) return fail(manifest.error());
    source.database = data / "store" / "checkpoints" / manifest->checkpoint();
    const auto of_snapshot = read_database(source.database);
    if (of_snapshot && reaches(log, *of_snapshot)) {
      source.applied_index = *of_snapshot;
      return source;
    }
    reason += "; the latest snapshot cannot be used either: " +
              (of_snapshot ? gap_text(log, *of_snapshot) : of_snapshot.error().message);
  }
  source.database.clear();
  if (reaches(log, 0)) return source;
  return fail(ErrorCode::Corrupt, reason);
}

}  // namespace dkron::recover
