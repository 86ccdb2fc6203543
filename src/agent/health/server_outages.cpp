#include "agent/health/server_outages.h"

#include <fcntl.h>
#include <unistd.h>

#include <ctime>
#include <utility>

#include "coordination/cluster/health/assessment.h"
#include "coordination/cluster/voters.h"
#include "core/state/cluster/outages.h"
#include "core/state/typed_rows.h"
#include "lib/base/log.h"
#include "lib/base/run_on_worker.h"

namespace dkron::agent {
namespace {

// Its steady time also passes while the machine sleeps.
class BootClock final : public Clock {
 public:
  Instant wall() const override { return system_clock().wall(); }
  Duration steady() const override {
    timespec now{};
    ::clock_gettime(CLOCK_BOOTTIME, &now);
    return seconds(now.tv_sec) + nanoseconds(now.tv_nsec);
  }
};
const BootClock kBootClock;

// Raft's heartbeats go on while the leader's main loop hangs, or while it cannot commit.
bool seems_to_schedule(const cluster::HealthMonitor& monitor, const std::string& leader) {
  const cluster::Findings* report = monitor.find_report(leader);
  return report != nullptr ? !has_finding(*report, "cannot_commit", leader)
                           : monitor.rpc_error(leader).empty();
}

}  // namespace

ServerOutages::ServerOutages(Services services)
    : services_(std::move(services)),
      watch_({.loop = services_.core.loop(),
              .clock = kBootClock,
              .own_name = services_.core.config().node_name,
              .view = [this] { return view(); },
              .find_cause = [this] { return find_cause(); },
              .confirm =
                  [this](const cluster::OutageWatch::OnAnswer& done) {
                    services_.catch_up(
                        [done](const Result<void>& read) { done(read.has_value()); });
                  },
              .offer = std::bind_front(&ServerOutages::offer, this),
              .save = std::bind_front(&ServerOutages::save, this)}) {
  services_.leader.add_duty({[this] { watch_.look(); }});
  services_.leader.await_outage_records([this] { return watch_.has_unrecorded_outage(); });
}

void ServerOutages::start() {
  constexpr std::size_t kFileLimitBytes = 16'384;
  const Path path = services_.core.config().data_dir / "last-leader";
  store::LastLeader saved;
  if (!saved.ParseFromString(read_file(path, kFileLimitBytes).value_or("")) ||
      saved.cluster_id() != services_.replica.raft().identity().cluster_id)
    saved.Clear();
  if (auto file = open_file(path, O_WRONLY | O_CREAT)) {
    file_ = std::make_shared<UniqueFd>(std::move(*file));
  } else {
    log::warning("agent: Outages across a restart may go unrecorded", {{"error", file.error()}});
  }
  watch_.start(saved.outage());
}

cluster::OutageWatch::View ServerOutages::view() const {
  const raft::Status status = services_.replica.raft().status();
  const bool is_elected = status.role == raft::Status::Role::Leader;
  const bool schedules = is_elected ? services_.leader.is_established() && !status.cannot_commit &&
                                          !services_.is_stopping()
                                    : seems_to_schedule(services_.monitor(), status.leader_name);
  const bool works = status.has_leader && !services_.replica.store().is_out_of_space() &&
                     !services_.core.peers().is_witness(status.leader_name) && schedules;
  return {works, works && is_elected, status.term};
}

store::Outage ServerOutages::find_cause() const {
  const raft::Status status = services_.replica.raft().status();
  const std::string& name = services_.core.config().node_name;
  const cluster::Finding finding = services_.leaderless.finding();
  const cluster::Voters voters = cluster::count_voters(status, services_.core.peers(), name);
  store::Outage seen;
  if (finding.is("active_region_unreachable")) {
    seen.set_cause(store::Outage::REGION_UNREACHABLE);
  } else if (finding.is("witness_leading")) {
    seen.set_cause(store::Outage::WITNESS_LEADING);
  } else if (!voters.have_majority() && !voters.missing.empty()) {
    seen.set_cause(store::Outage::QUORUM_LOST);
    for (const raft::Server& server : voters.missing) seen.add_servers(server.node_name);
  } else if (services_.replica.store().is_out_of_space() || !status.disk_problem.empty()) {
    seen.set_cause(store::Outage::DISK_FULL);
    seen.add_servers(name);
  }
  return seen;
}

void ServerOutages::offer(const store::ReportOutageCommand& report,
                          const cluster::OutageWatch::OnAnswer& done) {
  const auto is_news = [&store = services_.replica.store(), report] {
    auto stored = state::read_message<store::Outages>(store.reader(), state::kOutagesKey);
    return stored && state::merge_outage_report(report, &*stored);
  };
  const auto commit = [this, report, done](bool is_needed) {
    if (!is_needed) return done(false);
    services_.submit(state::make_write(state::Kind::ReportOutage, report),
                     [done](const Result<std::string>& result) { done(result.has_value()); });
  };
  if (!run_on_worker(services_.core.request_workers(), services_.core.loop(), is_news, commit))
    done(false);
}

// In place and without a sync, so it costs little and works on a full disk.
void ServerOutages::save(const store::Outage& outage) {
  if (file_ == nullptr || is_saving_) return;
  store::LastLeader content;
  content.set_cluster_id(services_.replica.raft().identity().cluster_id);
  *content.mutable_outage() = outage;
  const auto write = [file = file_, bytes = content.SerializeAsString()] {
    return ::pwrite(file->get(), bytes.data(), bytes.size(), 0) == std::ssize(bytes) &&
           ::ftruncate(file->get(), std::ssize(bytes)) == 0;
  };
  is_saving_ = run_on_worker(services_.core.request_workers(), services_.core.loop(), write,
                             [this](bool) { is_saving_ = false; });
}

}  // namespace dkron::agent
