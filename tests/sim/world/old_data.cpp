#include "world/old_data.h"

#include <algorithm>
#include <utility>

#include "coordination/recover/new_epoch.h"
#include "core/state/cluster/regions.h"
#include "core/state/cluster/scheduler_pause.h"
#include "domain/model/rows.h"
#include "fencing_data.h"
#include "storage/raft/log/entry.h"
#include "storage/raft/snapshots/snapshot_payload.h"

namespace dkron::sim::world {
namespace {

// With everything in its log, whether or not that was committed.
std::unique_ptr<state::Machine> replay_log(const SimDisk& disk, store::Store& rows) {
  auto machine = must(state::Machine::open(rows, [](const state::Changes&, std::uint64_t) {}));
  if (disk.snapshot()) must(machine->restore(must(raft::unwrap_manifest(disk.snapshot()->data))));
  std::uint64_t index = disk.first_index();
  for (const DiskEntry& entry : disk.entries()) {
    if (entry.type == RAFT_COMMAND && index > machine->applied_index())
      must(machine->apply(index, must(raft::decode_entry(entry.bytes))));
    machine->publish();
    ++index;
  }
  return machine;
}

}  // namespace

Recovered recover_server(Stage& stage, const std::string& server, std::optional<bool> is_paused,
                         Instant stopped_at, Random& random) {
  Stage::Seat& seat = stage.seat(server);
  const auto rows = open_store(*seat.store);
  const auto machine = replay_log(seat.disk, *rows);
  recover::Order order;
  order.node_name = server;
  order.by = "operator";
  order.is_paused = is_paused;
  order.stopped_at = stopped_at;
  order.peers = {{raft::server_id(server), server, SimRaft::address_of(server), true}};
  recover::Report report;
  report.old_identity = seat.disk.identity.value().identity;
  report.old_configuration = read_configuration(seat.disk);
  report.last_index = report.kept_index =
      std::max(seat.disk.last_index(), machine->applied_index());
  report.certain_index = seat.disk.committed;
  report.epoch =
      recover::epoch_after(report.old_identity.recovery_epoch, report.kept_index, random.next());

  store::RecordRecoveryCommand record;
  *record.mutable_recovery() = recover::record_of(order, report, stage.now());
  store::RaiseFenceCommand raise;
  *raise.mutable_now() = record.recovery().at();
  Entry entry{recover::first_index_of(report),
              {state::make_command(state::Kind::RecordRecovery, record),
               state::make_command(state::Kind::RaiseFence, raise)},
              {}};
  report.is_paused = is_paused.value_or(
      state::is_takeover(must(state::read_regions(rows->reader())), record.recovery()));
  if (report.is_paused) entry.commands.push_back(state::make_pause_command(stage.now(), order.by));
  must(machine->apply(entry.index, views_of(entry)));

  const raft::Identity identity{server, report.old_identity.cluster_id, report.epoch};
  stage.begin_log(server, identity);
  write_fresh_log({identity,
                   recover::term_after(seat.disk.term),
                   entry.index,
                   {server},
                   {},
                   must(machine->take_snapshot())},
                  &seat.disk);
  return {report.kept_index, report.is_paused};
}

FencedServer::FencedServer(Stage& stage, const std::string& name, Task on_reported)
    : stage_(stage),
      name_(name),
      epoch_(stage.seat(name).disk.identity.value().identity.recovery_epoch),
      on_reported_(std::move(on_reported)),
      store_(open_store(*stage.seat(name).store)),
      reporter_({loop_, [this]() -> Workers& { return workers_; }, *store_,
                 [this](state::Write write, state::OnWritten done) {
                   stage_.submit(loop_, name_, std::move(write),
                                 state::expect_response(std::move(done)));
                 },
                 name, epoch_, read_configuration(stage.seat(name).disk)}) {
  replay_log(stage.seat(name).disk, *store_);
  report();
}

state::Write FencedServer::record_of(const std::string& name, std::uint64_t epoch, Instant now,
                                     bool forgets) {
  store::SetFencedServerCommand command;
  command.mutable_server()->set_name(name);
  command.mutable_server()->set_address(SimRaft::address_of(name));
  command.mutable_server()->set_recovery_epoch(epoch);
  model::set_time(command.mutable_server()->mutable_since(), now);
  command.set_forget(forgets);
  return state::make_write(state::Kind::SetFencedServer, command);
}

void FencedServer::report() {
  const auto again = [this] { loop_.post_after(seconds(1), [this] { report(); }); };
  const auto on_recorded = [this, again](const Result<state::Response>& recorded) {
    if (!recorded) return again();
    reporter_.wait_until_reported(stage_.epoch(), [this, again](const Result<void>& reported) {
      reported ? on_reported_() : again();
    });
  };
  stage_.submit(loop_, name_, record_of(name_, epoch_, stage_.now(), false), on_recorded);
}

}  // namespace dkron::sim::world
