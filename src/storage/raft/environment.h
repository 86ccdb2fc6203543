// Environment: what a Core stands on: disk and network as a raft_io, timers, the files beside the
// log, the snapshots of others.
//
// Engine is the real one, over libuv; the simulator has one in memory and under virtual time.
// Called on the thread of the Core.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "lib/base/task_loop.h"
#include "storage/raft/identity.h"
#include "storage/raft/libraft.h"
#include "storage/raft/node.h"

namespace dkron::raft {

class Environment {
 public:
  virtual ~Environment() = default;

  // Once, when this server belongs to a group. Its callbacks come behind raft_start only. It lives
  // until on_closed().
  virtual Result<struct raft_io*> open_io(const Identity& identity) = 0;
  virtual std::unique_ptr<Timer> make_timer() = 0;

  // Durable when they return.
  virtual Result<void> write_identity(const StoredIdentity& stored) = 0;
  virtual Result<void> write_acknowledged(std::uint64_t index) = 0;
  virtual Result<void> remove_acknowledged() = 0;
  // The log on disk reaches `index` and is committed up to there, as a next start is to know
  // (commit_mark.h). Never blocks.
  virtual void on_commit(std::uint64_t index) = 0;
  // On the disk of the log; nullopt if it is not known.
  virtual std::optional<std::uint64_t> free_bytes() const { return std::nullopt; }

  // Whether the leader's snapshot with this manifest may be installed now; if not, sees to it that
  // it will (snapshot_fetcher.h).
  virtual Result<bool> may_install(const Server& leader, std::string_view manifest) = 0;
  // This server has a snapshot with this manifest, so others may ask for it.
  virtual void on_manifest(std::string_view manifest) = 0;
  // Of the snapshot transfer to this server that is running; 0 without one.
  virtual std::uint64_t sent_snapshot_bytes(std::uint64_t /*server_id*/) const { return 0; }

  // The Core ends: nothing new is to be begun.
  virtual void stop() = 0;
  // libraft is closed, the timers are gone; the last call.
  virtual void on_closed() = 0;
};

}  // namespace dkron::raft
