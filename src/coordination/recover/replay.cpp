#include "coordination/recover/replay.h"

#include "storage/raft/log/entry.h"

namespace dkron::recover {

Result<std::uint64_t> replay(state::Machine& machine, const raft::LogContents& log,
                             std::uint64_t last) {
  const std::uint64_t found = machine.applied_index();
  std::uint64_t count = 0;
  for (const raft::LoggedEntry& entry : log.entries) {
    if (entry.index <= found || entry.index > last) continue;
    if (entry.kind != raft::LoggedEntry::Kind::Commands) continue;
    auto commands = raft::decode_entry(entry.bytes);
    if (!commands) {
      return fail(commands.error().code, "cannot decode log entry " + std::to_string(entry.index) +
                                             ": " + commands.error().message);
    }
    if (auto applied = machine.apply(entry.index, *commands); !applied) {
      return fail(applied.error());
    }
    machine.publish();
    ++count;
  }
  return count;
}

}  // namespace dkron::recover
