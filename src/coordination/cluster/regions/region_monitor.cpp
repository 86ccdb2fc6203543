#include "coordination/cluster/regions/region_monitor.h"

#include "core/state/cluster/regions.h"

namespace dkron::cluster {
namespace {

// Reading the jobs in the background takes at most 2% of one worker's time.
constexpr int kRestPerCensus = 49;
// Jobs also end without a change, when they expire or have had their only run.
constexpr Duration kCensusLifetime = minutes(5);

}  // namespace

RegionMonitor::RegionMonitor(Services services)
    : services_(std::move(services)), timer_(services_.loop.make_timer()) {
  timer_->start(Duration(0), [this] { tick(); });
}

void RegionMonitor::tick() {
  timer_->start(seconds(1), [this] { tick(); });
  if (!state::has_standby(services_.peers.regions())) return;
  place_jobs();
  if (services_.clock.steady() >=
      next_read_at_ + (are_jobs_changed_ ? Duration(0) : kCensusLifetime))
    read_jobs();
}

void RegionMonitor::check(OnStatus done) {
  if (!state::has_standby(services_.peers.regions()) || !(are_jobs_changed_ || is_reading_)) {
    place_jobs();
    return done(status());
  }
  waiting_.push_back(std::move(done));
  read_jobs();
}

void RegionMonitor::read_jobs() {
  if (std::exchange(is_reading_, true)) return;
  are_jobs_changed_ = false;
  const auto on_census = [this, callers = std::exchange(waiting_, {}),
                          began = services_.clock.steady()](Result<Census> census) {
    is_reading_ = false;
    are_jobs_changed_ |= !census;
    const Duration now = services_.clock.steady();
    next_read_at_ = now + kRestPerCensus * (now - began);
    if (census) census_.emplace().swap(*census);
    peers_revision_.reset();
    place_jobs();
    for (const OnStatus& done : callers)
      done(census.transform([this](const Census&) { return status(); }));
    for (OnStatus& done : std::exchange(waiting_, {})) check(std::move(done));
  };
  take_census({services_.loop, services_.workers, services_.store, services_.clock.wall()},
              on_census);
}

void RegionMonitor::place_jobs() {
  if (!census_) return;
  const PeerTable& peers = services_.peers;
  if (std::exchange(peers_revision_, peers.revision()) != peers.revision()) without_node_.clear();
  for (const store::Regions::Server& server : peers.regions().servers()) {
    if (without_node_.contains(server.region())) continue;
    JobSample& unplaced = without_node_[server.region()];
    for (const auto& [placement, jobs] : *census_) {
      const auto& [tags, executor, required] = placement;
      if (!peers.can_run_in(server.region(), tags, required,
                            services_.executor_need(job_of(placement))))
        unplaced.add(jobs, kExampleJobs);
    }
  }
}

RegionStatus RegionMonitor::status() const {
  const raft::Status raft = services_.raft.status();
  RegionFacts facts{services_.peers, {}, raft.has_leader, services_.clock.wall()};
  for (const raft::Server& server : raft.configuration) {
    if (server.is_voter) facts.voters.push_back(server.node_name);
    if (const auto can = services_.can_decrypt(server.node_name))
      facts.can_decrypt[server.node_name] = *can;
  }
  facts.jobs_without_node = without_node_;
  return assess_regions(facts);
}

}  // namespace dkron::cluster
