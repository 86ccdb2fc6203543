// Engine: a Core on a libuv loop; the inside of the raft thread.
//
// The Environment of the Core: libraft's own disk, our transport for its messages, the files beside
// the log, threads that fetch and serve the files of snapshots. Lives on the raft thread from
// start() to the end of its loop, and every member is called there.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "storage/raft/busy_share.h"
#include "storage/raft/consensus/core.h"
#include "storage/raft/log/commit_mark.h"
#include "storage/raft/log/write_guard.h"
#include "storage/raft/snapshots/snapshot_fetcher.h"
#include "storage/raft/snapshots/snapshot_senders.h"
#include "storage/raft/transport/transport.h"

namespace dkron::raft {

struct EngineSetup {
  CoreSetup core;
  std::function<bool(Task)> post;  // To the raft thread; see Transport::Setup.
};

class Engine final : public Environment {
 public:
  // `on_stopped` runs once libraft is closed; the loop then has nothing left of this object but
  // handles that are closing.
  Engine(uv_loop_t& loop, EngineSetup setup, StateMachine& machine, Core::Shared& shared,
         std::function<void()> on_stopped);
  ~Engine() override;
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  // As Core::start().
  Result<void> start();
  Core& core() { return core_; }
  void accept(UniqueFd connection) { transport_.accept(std::move(connection)); }

  Result<struct raft_io*> open_io(const Identity& identity) override;
  std::unique_ptr<Timer> make_timer() override;
  Result<void> write_identity(const StoredIdentity& stored) override;
  Result<void> write_acknowledged(std::uint64_t index) override;
  Result<void> remove_acknowledged() override;
  void on_commit(std::uint64_t index) override { commit_mark_.set(index); }
  std::optional<std::uint64_t> free_bytes() const override { return free_bytes_in(directory_); }
  Result<bool> may_install(const Server& leader, std::string_view manifest) override;
  void on_manifest(std::string_view manifest) override { senders_.remember(manifest); }
  std::uint64_t sent_snapshot_bytes(std::uint64_t server_id) const override {
    return senders_.sent_bytes(server_id);
  }
  void stop() override;
  void on_closed() override;

 private:
  Transport::Setup transport_setup(const Options& options, const StateMachine& machine,
                                   const std::function<bool(Task)>& post_to_raft);

  uv_loop_t& loop_;
  const Path directory_;
  const std::function<void()> on_stopped_;
  BusyShare busy_share_;
  CommitMark commit_mark_;
  SnapshotSenders senders_;
  Transport transport_;
  SnapshotFetcher fetcher_;
  WriteGuard write_guard_{directory_};
  struct raft_io io_ = {};
  bool has_io_ = false;  // raft_uv_init succeeded.
  uv_prepare_t prepare_ = {};
  uv_check_t check_ = {};
  Core core_;
};

}  // namespace dkron::raft
