#include "core/archive/new_cluster.h"

#include <algorithm>
#include <optional>

#include "core/archive/pages.h"
#include "core/state/access/access_rows.h"
#include "core/state/alerts/alert_rows.h"
#include "core/state/check.h"
#include "core/state/cluster/scheduler_pause.h"
#include "core/state/commands.h"
#include "core/state/features.h"
#include "core/state/machine.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/try.h"
#include "security.pb.h"
#include "storage/raft/identity.h"
#include "storage/raft/log/offline_log.h"
#include "storage/store/generations.h"
#include "storage/store/keys.h"

namespace dkron::archive {
namespace {

using state::Kind;

constexpr std::uint64_t kTerm = 1;
// The only restore of this log.
constexpr std::uint64_t kRestoreId = 1;
// Nobody calls it there: the server tells its own address when it starts.
constexpr const char* kAnyAddress = "127.0.0.1:6868";

// The commands of a restore, applied one after the other as if they came from a log.
class Replay {
 public:
  static Result<std::unique_ptr<Replay>> open(const Path& directory) {
    DK_ASSIGN(auto store, store::Store::open(directory));
    DK_ASSIGN(auto machine,
              state::Machine::open(*store, [](const state::Changes&, std::uint64_t) {}));
    return std::unique_ptr<Replay>(new Replay(std::move(store), std::move(machine)));
  }

  // The log goes on behind the archive's, since the fences of runs come from it and must grow.
  void begin_behind(std::uint64_t index) { begin_ = index; }

  template <class Message>
  Result<std::string> apply(Kind kind, const Message& message) {
    return apply(state::make_command(kind, message));
  }

  Result<std::string> apply(const raft::Command& command) {
    const raft::CommandView view{command.kind, command.version, 0, command.payload};
    DK_ASSIGN(auto outcomes,
              machine_->apply(std::max(machine_->applied_index(), begin_) + 1, {&view, 1}));
    machine_->publish();
    raft::Outcome& outcome = outcomes.front();
    if (outcome.code != ErrorCode::Ok) return fail(outcome.code, std::move(outcome.message));
    return std::move(outcome.payload);
  }

  Result<void> restore(const Path& archive, Instant now) {
    store::BeginRestoreCommand begin;
    begin.set_id(kRestoreId);
    DK_TRY(apply(Kind::BeginRestore, begin));
    DK_ASSIGN(auto pages, send_pages(archive));
    DK_TRY(settle(now));
    DK_TRY(check());
    store::FinishRestoreCommand finish;
    finish.set_id(kRestoreId);
    finish.set_pages(pages);
    model::set_time(finish.mutable_decided_until(), now);
    DK_TRY(apply(Kind::FinishRestore, finish));
    store::RaiseFenceCommand raise;
    model::set_time(raise.mutable_now(), now);
    DK_TRY(apply(Kind::RaiseFence, raise));
    return {};
  }

  Result<void> disable_jobs(Instant now) {
    std::vector<std::string> names;
    DK_TRY(state::visit_jobs(store_->reader(), [&names](const model::Job& job) {
      if (!job.disabled) names.push_back(job.name);
      return true;
    }));
    store::ToggleJobCommand command;
    command.set_wish(store::ToggleJobCommand::DISABLE);
    model::set_time(command.mutable_now(), now);
    for (std::string& name : names) {
      command.set_name(std::move(name));
      DK_TRY(apply(Kind::ToggleJob, command));
    }
    return {};
  }

  Result<void> disable_destinations() {
    DK_ASSIGN(const auto destinations, state::list_destinations(store_->reader()));
    for (const alerts::Destination& destination : destinations) {
      store::SetDestinationCommand command;
      *command.mutable_destination() = destination.row();
      command.mutable_destination()->set_disabled(true);
      DK_TRY(apply(Kind::SetDestination, command));
    }
    return {};
  }

  Result<void> bootstrap_access(const auth::Token& token) {
    DK_ASSIGN(const auto table, state::load_access_table(store_->reader()));
    store::SetTokenCommand command;
    *command.mutable_token() = state::to_row(token);
    command.set_earlier_bootstraps(table.bootstraps());
    DK_TRY(apply(Kind::SetToken, command));
    return {};
  }

  // The snapshot that the log begins with.
  Result<raft::LoggedSnapshot> snapshot(const std::string& node_name, const std::string& address) {
    DK_ASSIGN(auto manifest, machine_->take_snapshot());
    raft::LoggedSnapshot snapshot;
    snapshot.index = machine_->applied_index();
    snapshot.term = kTerm;
    snapshot.configuration_index = snapshot.index;
    snapshot.configuration = {{raft::server_id(node_name), node_name, address, true}};
    snapshot.manifest = std::move(manifest);
    return snapshot;
  }

 private:
  Replay(std::unique_ptr<store::Store> store, std::unique_ptr<state::Machine> machine)
      : store_(std::move(store)), machine_(std::move(machine)) {}

  Result<std::uint64_t> send_pages(const Path& archive) {
    DK_ASSIGN(auto pages, Pages::open(archive));
    store::RestoreRowsCommand command;
    command.set_id(kRestoreId);
    while (true) {
      DK_ASSIGN(const auto found, pages.next(command.mutable_rows()));
      if (!found) return command.page();
      command.set_page(command.page() + 1);
      DK_TRY(apply(Kind::RestoreRows, command));
    }
  }

  Result<void> settle(Instant now) {
    store::SettleRestoreCommand command;
    command.set_id(kRestoreId);
    model::set_time(command.mutable_now(), now);
    store::ProgressAnswer answer;
    while (!answer.is_done()) {
      DK_ASSIGN(auto applied, apply(Kind::SettleRestore, command));
      if (!answer.ParseFromString(applied))
        return fail(ErrorCode::Internal, "cannot decode the result of a restore step");
    }
    return {};
  }

  Result<void> check() {
    DK_ASSIGN(const auto restore, state::read_restore(store_->reader()));
    const store::GenerationReader beside(store_->reader(), restore.generation());
    DK_ASSIGN(const auto report, state::check_state(beside, TimeZone::local()));
    if (report.problems.empty()) return {};
    return fail(ErrorCode::Corrupt, "the snapshot cannot be restored: " + report.problems.front());
  }

  const std::unique_ptr<store::Store> store_;
  const std::unique_ptr<state::Machine> machine_;
  std::uint64_t begin_ = 0;
};

// The restored rows may use every feature of this version, so the new cluster starts at it.
Result<store::SetClusterVersionCommand> read_archived_version(const Path& archive) {
  DK_ASSIGN(const auto reader, Reader::open(archive));
  Row row;
  for (bool has_row = true; has_row && row.key < store::keys::kCluster;) {
    DK_ASSIGN(has_row, reader->next(&row));
  }
  store::ClusterState cluster;
  if (row.key == store::keys::kCluster) cluster.ParseFromString(row.value);
  store::SetClusterVersionCommand command;
  command.set_version(cluster.cluster_version());
  return command;
}

// Without an archive, the state is empty.
Result<std::unique_ptr<Replay>> begin_cluster(const Path& archive, const Path& directory,
                                              const raft::Identity& identity, Instant now) {
  DK_TRY(make_directories(directory));
  DK_ASSIGN(auto replay, Replay::open(directory / "store"));
  if (!archive.empty()) {
    DK_ASSIGN(const auto pages, Pages::open(archive));
    replay->begin_behind(pages.meta().index);
  }
  store::InitClusterCommand init;
  init.set_cluster_id(identity.cluster_id);
  DK_TRY(replay->apply(Kind::InitCluster, init));
  if (archive.empty()) return replay;
  DK_ASSIGN(const auto version, read_archived_version(archive));
  DK_TRY(replay->apply(Kind::SetClusterVersion, version));
  DK_TRY(replay->restore(archive, now));
  return replay;
}

Result<void> finish_cluster(Replay& replay, const Path& directory, const raft::Identity& identity,
                            const std::string& address) {
  DK_ASSIGN(const auto snapshot, replay.snapshot(identity.node_name, address));
  DK_TRY(raft::write_fresh_log(directory / "raft", kTerm, snapshot));
  return raft::write_identity(directory / "raft", {identity, false});
}

}  // namespace

Result<std::uint64_t> make_cluster(const Path& archive, const Path& directory,
                                   const std::string& node_name, const Clock& clock, Jobs jobs,
                                   const std::optional<std::string>& paused_by) {
  const raft::Identity identity = raft::new_identity(node_name, 0);
  const Instant now = clock.wall();
  DK_ASSIGN(const auto replay, begin_cluster(archive, directory, identity, now));
  if (jobs == Jobs::Disabled) {
    DK_TRY(replay->disable_jobs(now));
    DK_TRY(replay->disable_destinations());
  }
  if (paused_by) DK_TRY(replay->apply(state::make_pause_command(now, *paused_by)));
  DK_TRY(finish_cluster(*replay, directory, identity, kAnyAddress));
  return identity.cluster_id;
}

Result<void> make_secured_cluster(const SecuredCluster& cluster, const Path& directory,
                                  const Clock& clock) {
  const raft::Identity identity = raft::new_identity(cluster.node_name, 0);
  const Instant now = clock.wall();
  DK_ASSIGN(const auto replay, begin_cluster(cluster.archive, directory, identity, now));
  store::SetClusterVersionCommand version;
  version.set_version(state::kMaxClusterVersion);
  DK_TRY(replay->apply(Kind::SetClusterVersion, version));
  DK_TRY(replay->bootstrap_access({.accessor = auth::random_uuid(),
                                   .secret_hash = auth::hash_secret(cluster.token_secret),
                                   .name = cluster.archive.empty() ? "init" : "restore",
                                   .is_management = true,
                                   .created_at = now,
                                   .created_by = cluster.by}));
  if (cluster.is_paused) DK_TRY(replay->apply(state::make_pause_command(now, cluster.by)));
  return finish_cluster(*replay, directory, identity, cluster.rpc_address);
}

}  // namespace dkron::archive
