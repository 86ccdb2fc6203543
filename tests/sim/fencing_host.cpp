#include "fencing_host.h"

#include <algorithm>
#include <utility>

#include "coordination/recover/recovery.h"
#include "core/state/commands.h"
#include "fencing_fenced_process.h"
#include "fencing_raft_process.h"
#include "report.h"

namespace dkron::sim {

FencingHost::FencingHost(FencingWorld& world, std::string name)
    : disk(world.time, world.random),
      world_(world),
      name_(std::move(name)),
      directory_(must(Scratch::make())) {
  must(make_directories(directory() / "raft"));
}

FencingHost::~FencingHost() = default;

RaftProcess* FencingHost::raft_process() const {
  return dynamic_cast<RaftProcess*>(process_.get());
}

std::optional<std::uint64_t> FencingHost::epoch() const {
  if (!disk.identity) return std::nullopt;
  return disk.identity->identity.recovery_epoch;
}

void FencingHost::start() {
  is_down_ = false;
  if (fence) {
    process_ = std::make_unique<FencedProcess>(world_, *this);
  } else {
    find_informed_server();
    process_ = std::make_unique<RaftProcess>(world_, *this);
  }
}

void FencingHost::find_informed_server() {
  for (const raft::Server& server : inspect_disk(disk).configuration) {
    const FencingProcess* other = world_.hosts.at(server.node_name).process();
    if (other != nullptr && other->standing().latest_epoch() > epoch() &&
        world_.network.is_open_both(name_, server.node_name))
      return world_.witness.on_stale_start(name_, server.node_name, 2 * world_.rpc_delay);
  }
}

void FencingHost::crash() {
  is_down_ = true;
  ++crashes_;
  end_process();
  disk.crash();
}

void FencingHost::end_process() {
  process_.reset();
  failure_noticed_at = world_.time.now() + world_.any(seconds(5));
  world_.witness.on_stop(name_);
}

void FencingHost::later(Task task) {
  world_.time.after(milliseconds(10) + world_.any(milliseconds(200)),
                    [this, crashes = crashes_, task = std::move(task)] {
                      if (crashes == crashes_) task();
                    });
}

void FencingHost::replace_process(recover::Transition transition) {
  world_.on_transition(*this);
  later([this, transition = std::move(transition)] {
    end_process();
    carry_out(transition);
    later([this] { start(); });
  });
}

void FencingHost::carry_out(const recover::Transition& transition) {
  if (const auto* order = std::get_if<rpc::RecoveryOrder>(&transition)) return recover(*order);
  if (!std::holds_alternative<recover::Reset>(transition)) return;
  disk.wipe();
  fence.reset();
  recover::forget_left_behind(directory() / "raft");
  world_.witness.on_emptied(name_);
}

// Follows recover::prepare().
void FencingHost::recover(rpc::RecoveryOrder order) {
  const recover::Inspection old = inspect_disk(disk);
  if (old.last_index != order.last_index) return;
  if (fence && fence->epoch > order.overruled_epoch) {
    order.overruled_epoch = fence->epoch;
    order.overruled_servers = fence->servers;
  }
  const std::uint64_t epoch = recover::epoch_after(
      std::max(old.recovery_epoch, order.overruled_epoch), old.last_index, world_.random.next());
  store::RecordRecoveryCommand command;
  store::Recovery& record = *command.mutable_recovery();
  record.set_epoch(epoch);
  record.set_old_epoch(old.recovery_epoch);
  for (const auto& [name, last_index] : order.followers) {
    auto& follower = *record.add_followers();
    follower.set_name(name);
    follower.set_last_index(last_index);
  }
  FreshLog log{{name_, old.cluster_id, epoch},
               old.term + recover::kTermStep,
               old.last_index + recover::kIndexStep,
               {name_},
               read_commands(disk, old.last_index)};
  log.commands.push_back(state::make_command(state::Kind::RecordRecovery, command));
  write_fresh_log(log, &disk);
  fence.reset();
  // It is final at once, because the checks of live_group.h are not simulated.
  recover::LeftBehind left{.servers = order.overruled_servers, .is_final = true};
  for (const raft::Server& server : old.configuration) {
    if (server.node_name != name_ &&
        (server.is_voter || order.followers.contains(server.node_name)))
      left.servers.push_back(server);
  }
  must(recover::note_left_behind(directory() / "raft", left));
  world_.witness.on_recovered(log);
}

}  // namespace dkron::sim
