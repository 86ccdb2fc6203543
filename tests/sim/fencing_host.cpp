#include "fencing_host.h"

#include <algorithm>
#include <utility>

#include "coordination/recover/new_epoch.h"
#include "core/state/commands.h"
#include "fencing_fenced_process.h"
#include "fencing_raft_process.h"
#include "lib/base/try.h"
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

void FencingHost::start(const recover::Transition& transition) {
  is_down_ = false;
  const auto* known = std::get_if<recover::Fence>(&transition);
  if (known != nullptr || fence) {
    process_ = std::make_unique<FencedProcess>(world_, *this, known != nullptr ? *known : *fence);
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
  transition_error.clear();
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
  later([this, transition = std::move(transition)] {
    end_process();
    const auto done = carry_out(transition);
    transition_error = done ? "" : done.error().message;
    if (!done) world_.witness.note(name_ + " keeps its data: " + transition_error);
    later([this, next = done ? transition : recover::after_failure(transition)] { start(next); });
  });
}

Result<void> FencingHost::carry_out(const recover::Transition& transition) {
  if (std::holds_alternative<recover::Fence>(transition)) return {};
  if (world_.random.below(10) == 0) return fail(ErrorCode::Unavailable, "the disk is full");
  if (const auto* order = std::get_if<rpc::RecoveryOrder>(&transition))
    return recover(recover::order_for(*order, directory(), SimRaft::address_of(name_)));
  join_target = {"", SimRaft::kClusterId, std::get<recover::Reset>(transition).fence.epoch};
  disk.wipe();
  fence.reset();
  recover::forget_left_behind(directory() / "raft");
  world_.witness.on_emptied(name_);
  return {};
}

Result<void> FencingHost::recover(recover::Order order) {
  const recover::Inspection old = inspect_disk(disk);
  DK_TRY(recover::check_log_unchanged(order, old.last_index));
  if (fence) recover::overrule(*fence, &order);
  recover::Report report;
  report.old_identity = disk.identity->identity;
  report.old_configuration = old.configuration;
  report.kept_index = old.last_index;
  report.epoch = recover::epoch_after(std::max(old.recovery_epoch, order.overruled_epoch),
                                      old.last_index, world_.random.next());
  store::RecordRecoveryCommand command;
  *command.mutable_recovery() = recover::record_of(order, report, world_.clock.wall());
  FreshLog log{{name_, old.cluster_id, report.epoch},
               recover::term_after(old.term),
               recover::first_index_of(report),
               {name_},
               read_commands(disk, old.last_index)};
  log.commands.push_back(state::make_command(state::Kind::RecordRecovery, command));
  write_fresh_log(log, &disk);
  fence.reset();
  recover::LeftBehind left = recover::left_behind_by(order, report);
  left.is_final = true;  // The checks of live_group.h are not simulated.
  must(recover::note_left_behind(directory() / "raft", left));
  world_.witness.on_recovered(log);
  return {};
}

}  // namespace dkron::sim
