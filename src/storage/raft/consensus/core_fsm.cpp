// What libraft asks of its state machine.
#include <algorithm>

#include "lib/base/assert.h"
#include "lib/base/cpu_time.h"
#include "lib/base/log.h"
#include "storage/raft/consensus/core_requests.h"
#include "storage/raft/log/entry.h"
#include "storage/raft/snapshots/snapshot_payload.h"
#include "storage/raft/transport/address.h"

namespace dkron::raft {
namespace {

Core& core_of(struct raft_fsm* fsm) {
  return *static_cast<Core*>(fsm->data);
}

void report_slow_entry(std::uint64_t index, std::span<const CommandView> commands, Duration cpu) {
  if (cpu < milliseconds(10) || commands.empty()) return;
  log::debug("raft: An entry took long to apply",
             {{"index", index},
              {"commands", commands.size()},
              {"first_kind", std::uint64_t{commands.front().kind}},
              {"cpu_ms", cpu / milliseconds(1)}});
}

}  // namespace

void Core::fill_fsm() {
  fsm_.version = 2;
  fsm_.data = this;
  fsm_.apply = [](struct raft_fsm* fsm, const struct raft_buffer* buffer, void** result) noexcept {
    *result = nullptr;
    return core_of(fsm).apply(*buffer);
  };
  fsm_.snapshot = [](struct raft_fsm* fsm, struct raft_buffer** buffers, unsigned* n) noexcept {
    Core& core = core_of(fsm);
    return core.fatal_ ? RAFT_SHUTDOWN : core.snapshots_.take(buffers, n);
  };
  fsm_.snapshot_finalize = [](struct raft_fsm* fsm, struct raft_buffer** buffers,
                              unsigned* n) noexcept {
    core_of(fsm).snapshots_.finalize(buffers, n);
    return 0;
  };
  fsm_.restore = [](struct raft_fsm* fsm, struct raft_buffer* buffer) noexcept {
    return core_of(fsm).restore(*buffer);
  };
}

// libraft must see no error: a follower would free entries that its log still has, and a leader
// would try the same one again and again.
int Core::apply(const struct raft_buffer& buffer) {
  if (fatal_) return 0;
  const std::uint64_t index = raft_last_applied(&raft_) + 1;
  snapshots_.on_entry(index, buffer.len);
  if (index <= machine_.applied_index()) return 0;
  auto outcomes = apply_entry(index, bytes_of(buffer));
  if (!outcomes) {
    set_fatal(outcomes.error());
    return 0;
  }
  shared_.applied_index = index;
  for (const auto& request : in_flight_) {
    if (request->request.index != index) continue;
    if (options_.observer != nullptr) {
      options_.observer->set(Observer::Level::CommittedCommands,
                             static_cast<double>(outcomes->size()));
    }
    request->outcomes = std::move(*outcomes);
  }
  return 0;
}

Result<std::vector<Outcome>> Core::apply_entry(std::uint64_t index, std::string_view bytes) {
  auto commands = decode_entry(bytes);
  if (!commands) return fail(commands.error());
  if (auto same = histories_.compare(standpoint_of(bytes)); !same) return fail(same.error());
  const Duration began = options_.clock->steady();
  const bool is_timed = log::is_enabled(log::Level::Debug);
  const Duration cpu_before = is_timed ? thread_cpu_time() : Duration(0);
  auto outcomes = machine_.apply(index, *commands);
  if (!outcomes) return outcomes;
  if (options_.observer != nullptr)
    options_.observer->took(Observer::Work::Apply, options_.clock->steady() - began);
  DK_ASSERT(outcomes->size() == commands->size());
  histories_.record(index, machine_.history());
  machine_.publish();
  if (is_timed) report_slow_entry(index, *commands, thread_cpu_time() - cpu_before);
  return outcomes;
}

// The log itself tells how far it was committed, and libraft waits for a leader to say so: until
// then a server that comes back alone would show the state of its last checkpoint.
void Core::keep_committed(const Guards::Loaded& loaded) {
  std::uint64_t committed = noted_commit_;
  for (std::size_t i = 0; i < loaded.n_entries; ++i) {
    if (loaded.entries[i].type != RAFT_COMMAND) continue;
    committed = std::max(committed, standpoint_of(bytes_of(loaded.entries[i].buf)).committed);
  }
  for (std::size_t i = 0; i < loaded.n_entries; ++i) {
    const std::uint64_t index = loaded.start_index + i;
    const bool is_missing = index > machine_.applied_index() && index <= committed;
    if (is_missing && loaded.entries[i].type == RAFT_COMMAND)
      committed_.emplace_back(index, bytes_of(loaded.entries[i].buf));
  }
}

// What a snapshot has brought meanwhile is left out.
Result<void> Core::apply_committed() {
  for (const auto& [index, bytes] : committed_) {
    if (index <= machine_.applied_index()) continue;
    if (auto outcomes = apply_entry(index, bytes); !outcomes) return fail(outcomes.error());
  }
  committed_ = {};
  return {};
}

int Core::restore(struct raft_buffer& buffer) {
  // At start this is the newest snapshot, whose index Snapshots knows; later an installed one.
  const std::uint64_t index = is_started_ ? raft_commit_index(&raft_) : snapshots_.last_index();
  const Duration began = options_.clock->steady();
  auto restored = snapshots_.restore(bytes_of(buffer), index);
  if (!restored) return set_fatal(restored.error());  // The buffer stays the library's.
  if (options_.observer != nullptr) {
    const Duration length = options_.clock->steady() - began;
    options_.observer->took(Observer::Work::Restore, length);
    options_.observer->set(Observer::Level::RestoreMs,
                           std::chrono::duration<double, std::milli>(length).count());
  }
  raft_free(buffer.base);
  histories_.record(machine_.applied_index(), machine_.history());
  shared_.applied_index = machine_.applied_index();
  return 0;
}

bool Core::may_install(const struct raft_message& message) {
  const struct raft_install_snapshot& install = message.install_snapshot;
  // Nothing of these is installed: libraft knows better, or has all entries already.
  if (install.term < raft_current_term(&raft_)) return true;
  if (install.last_index <= raft_last_applied(&raft_)) return true;
  auto manifest = unwrap_manifest(bytes_of(install.data));
  const NamedAddress named = split_server_address(message.server_address);
  const Server leader{message.server_id, named.node_name, named.host_port, true};
  Result<bool> may =
      manifest ? environment_.may_install(leader, *manifest) : fail(manifest.error());
  if (!may && seldom_.may_log(may.error().message, options_.clock->steady())) {
    log::error("raft: Cannot accept the leader's snapshot",
               {{"leader", leader.node_name}, {"error", may.error()}});
  }
  return may && *may;
}

int Core::set_fatal(Error error) {
  log::error("raft: Stopping after a fatal error", {{"error", error}});
  fatal_ = std::move(error);
  return RAFT_SHUTDOWN;  // on_turn() does the rest.
}

}  // namespace dkron::raft
