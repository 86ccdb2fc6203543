#include "agent/backup/server_drills.h"

#include <pthread.h>

#include <thread>
#include <utility>

#include "core/state/backup/records.h"
#include "lib/base/log.h"

namespace dkron::agent {

ServerDrills::ServerDrills(Core& core, server::Replica& replica, Submit submit)
    : core_(core),
      replica_(replica),
      rows_(core.loop(), core.request_workers(),
            [&store = replica.store()] { return read_rows(store); }),
      timer_(core.loop().make_timer()) {
  refresh_metrics();
  const config::Snapshots& settings = core.config().snapshots;
  if (settings.drill_interval == Duration(0)) return;
  schedule_.emplace(archive::DrillSchedule::Services{
      .loop = core.loop(),
      .clock = system_clock(),
      .node_name = core.config().node_name,
      .location = settings.directory,
      .interval = settings.drill_interval,
      .read = [this] { return rows_.value().drills; },
      .submit = std::move(submit),
      .is_leader =
          [&replica] { return replica.raft().status().role == raft::Status::Role::Leader; },
      .is_alive =
          [&core](const std::string& name) {
            const cluster::Peer* peer = core.peers().find(name);
            return peer != nullptr && peer->is_alive();
          },
      .find_backup = std::bind_front(&ServerDrills::find_backup, this),
      .run = std::bind_front(&ServerDrills::run, this)});
}

ServerDrills::Rows ServerDrills::read_rows(const store::Store& store) {
  auto drills = state::read_message<store::Drills>(store.reader(), state::kDrillsKey);
  auto lineage = state::Lineage::read(store.reader());
  if (!drills || !lineage) return {};
  return {std::move(*drills), std::move(*lineage)};
}

// Not on a worker: it can take an hour, and a hanging volume must not delay a shutdown. The
// schedule starts one at a time.
template <class Work, class Then>
void ServerDrills::run_detached(Work work, Then then) {
  std::thread([work = std::move(work), then = std::move(then), config = core_.config(),
               is_canceled = is_canceled_, post = core_.loop().poster()] {
    ::pthread_setname_np(::pthread_self(), "drill");
    post([result = work(config, *is_canceled), then, is_canceled] {
      if (!*is_canceled) then(result);
    });
  }).detach();
}

void ServerDrills::find_backup(std::function<void(bool)> done) {
  if (!replica_.raft().status().has_leader) return done(false);
  const raft::Identity identity = replica_.raft().identity();
  run_detached(
      [id = archive::TimelineId{identity.cluster_id, identity.recovery_epoch},
       lineage = rows_.value().lineage](const auto& config, const auto& canceled) {
        return find_drill_target(config, id, lineage, canceled);
      },
      [this, done = std::move(done)](const Result<DrillTarget>& target) {
        target_ = target;
        done(target.has_value());
      });
}

void ServerDrills::run(std::function<void(Result<Instant>)> done) {
  log::info("backup: Starting a drill");
  run_detached(
      [target = target_, jobs = replica_.index().size()](const auto& config, const auto& canceled) {
        return target.and_then([&](const DrillTarget& found) {
          return run_drill_process(config, found, jobs, canceled);
        });
      },
      [done = std::move(done)](const Result<Instant>& result) {
        if (result) log::info("backup: The drill has proven a restore");
        if (!result) log::error("backup: The drill failed", {{"error", result.error()}});
        done(result);
      });
}

// Only from servers with the setting, so that turning drills off ends their findings.
cluster::Findings ServerDrills::findings() const {
  cluster::Findings found;
  if (!schedule_) return found;
  const store::Drill last = rows_.value().drills.value_or(store::Drills()).last();
  const std::string time =
      format_rfc3339(Instant::from_unix_nanos(last.finished_at_ns()).floor_seconds());
  if (!last.failure().empty()) {
    found.push_back(cluster::make_finding(
        "drill_failed", last.node(),
        "the drill on " + last.node() + " failed at " + time + ": " + last.failure()));
  }
  if (!schedule_->is_overdue()) return found;
  found.push_back(cluster::make_finding(
      "drill_overdue", "",
      "a drill is overdue: none has finished" + (last.node().empty() ? "" : " since " + time)));
  return found;
}

void ServerDrills::refresh_metrics() {
  timer_->start(archive::DrillSchedule::kTick, [this] { refresh_metrics(); });
  const store::Drills drills = rows_.value().drills.value_or(store::Drills());
  const store::Drill& passed = drills.last_passed();
  const Duration age = system_clock().wall() - Instant::from_unix_nanos(passed.finished_at_ns());
  core_.metrics()
      .gauge("dkron.drill_age_seconds",
             "Time since a scheduled drill last proved a restore, or -1 if none has.")
      .set(drills.has_last_passed() ? to_seconds(age) : -1);
  core_.metrics()
      .gauge("dkron.drill_duration_seconds", "How long the last successful drill took.")
      .set(to_seconds(Duration(passed.finished_at_ns() - passed.started_at_ns())));
}

}  // namespace dkron::agent
