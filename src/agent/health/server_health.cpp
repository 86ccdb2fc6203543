#include "agent/health/server_health.h"

#include <chrono>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "agent/health/unset_clock.h"
#include "coordination/cluster/health/node_report.h"
#include "core/archive/snapshot_files.h"
#include "core/state/calendars/calendars.h"
#include "core/state/machine.h"
#include "lib/base/log.h"
#include "lib/base/paths.h"
#include "lib/base/text/lists.h"
#include "node_report.pb.h"
#include "roles/leader/executor_need.h"

namespace dkron::agent {
namespace {

// A compaction may rewrite every file of the store before it deletes any.
cluster::Finding describe_full_store(const std::string& name, const Path& data_directory) {
  constexpr std::uintmax_t kWriteBuffersMib = 100;
  std::uintmax_t bytes = 0;
  std::error_code error;
  for (std::filesystem::directory_iterator file(data_directory / "store" / "db", error), end;
       file != end; file.increment(error)) {
    std::error_code is_gone;
    const std::uintmax_t size = file->file_size(is_gone);
    if (!is_gone) bytes += size;
  }
  return cluster::make_finding("disk_full", name, "the disk of " + name + " is full",
                               "Make " + std::to_string(kWriteBuffersMib + (bytes >> 20U)) +
                                   " MiB free in its data directory, which is enough to compact "
                                   "its whole store. The server then continues by itself");
}

cluster::Findings check_waits(const leader::Leader& leader) {
  constexpr std::size_t kPoolsShown = 5;
  std::vector<std::string> places;
  for (const auto& [name, usage] : leader.pool_usage()) {
    if (usage.is_paused) continue;  // No wait expires.
    if (usage.waiting == 0 || system_clock().wall() - usage.oldest_wait <= usage.max_wait / 2)
      continue;
    places.push_back((name.empty() ? "without a pool" : "in the pool " + name) + " (" +
                     format_duration(usage.max_wait) + ")");
  }
  if (places.empty()) return {};
  if (const std::size_t count = places.size(); count > kPoolsShown) {
    places.resize(kPoolsShown);
    places.push_back("and in " + std::to_string(count - kPoolsShown) + " more");
  }
  return {cluster::make_finding(
      "runs_waiting", "", "runs have waited for more than half of their limit " + joined(places))};
}

cluster::Findings check_paused_pools(const leader::Leader& leader) {
  constexpr std::size_t kPoolsShown = 5;
  std::vector<std::string> pools;
  for (const auto& [name, usage] : leader.pool_usage()) {
    if (usage.is_paused) pools.push_back(name + " (" + std::to_string(usage.waiting) + " waiting)");
  }
  if (pools.empty()) return {};
  if (const std::size_t count = pools.size(); count > kPoolsShown) {
    pools.resize(kPoolsShown);
    pools.push_back("and " + std::to_string(count - kPoolsShown) + " more");
  }
  return {
      cluster::make_finding("pools_paused", "", "paused pools start no runs: " + joined(pools))};
}

cluster::Findings check_calendars(const store::Store& store) {
  const Instant now = system_clock().wall();
  const auto ending = state::list_ending_calendars(store.reader(), now);
  if (!ending || ending->empty()) return {};
  return {cluster::make_finding("calendars_ending", "",
                                state::describe_ending_calendars(*ending, now))};
}

cluster::Findings check_delay(const runner::Launcher::Delay& delay) {
  constexpr Duration kToleratedDelay = seconds(5);
  if (delay.jobs == 0 || delay.length < kToleratedDelay) return {};
  std::string awaited = "the leader to launch them";
  if (!delay.full_node.empty()) awaited = "room on their nodes, mainly " + delay.full_node;
  const bool is_paced = delay.paced_jobs > delay.jobs / 2;
  if (is_paced) awaited = "their turn under catch-up-rate";
  return {cluster::make_finding("scheduler_behind", "",
                                "the scheduler has been behind for " +
                                    format_duration(std::chrono::floor<seconds>(delay.length)) +
                                    ": due jobs (" + std::to_string(delay.jobs) +
                                    ") are waiting for " + awaited,
                                is_paced ? "Wait, or raise catch-up-rate on every server" : "")};
}

cluster::Findings check_overload(const std::string& leader,
                                 const std::optional<runner::Overload>& overload) {
  if (!overload) return {};
  return {cluster::make_finding("scheduler_overloaded", "",
                                "the leader " + leader + " has kept falling behind for " +
                                    format_duration(std::chrono::floor<seconds>(overload->length)) +
                                    " (times skipped: " + std::to_string(overload->skipped_times) +
                                    "; runs launched late: " + std::to_string(overload->late_runs) +
                                    ")")};
}

cluster::Findings check_schedule_clock(const std::string& leader, const runner::ClockCheck& check) {
  const auto fault = check.fault();
  if (!fault) return {};
  const std::string cause = "jobs were scheduled by a clock that showed " +
                            format_rfc3339(fault->recorded_at.floor_seconds()) +
                            ", which is in the future for the leader " + leader;
  if (fault->is_being_corrected) {
    return {cluster::make_finding("schedule_ahead", "", cause + "; it is rescheduling them",
                                  "Check again in a minute, and see the leader's log")};
  }
  return {cluster::make_finding("schedule_ahead", "",
                                cause + "; they do not run until most servers agree on the time")};
}

}  // namespace

ServerHealth::ServerHealth(const Services& services)
    : services_(services),
      snapshot_file_(services.core.loop(), services.core.request_workers(),
                     std::bind_front(find_snapshot_file, services.core.config().snapshots,
                                     services.core.config().data_dir)),
      calendar_findings_(services.core.loop(), services.core.request_workers(),
                         [&store = services.replica.store()] { return check_calendars(store); }),
      monitor_({services.core.loop(), system_clock(), services.core.peers(), services.core.client(),
                services.core.config().node_name,
                [&raft = services.replica.raft()] {
                  const raft::Status status = raft.status();
                  return status.has_leader ? status.leader_name : std::string();
                },
                [this] { return own_findings(); },
                [this](archive::BackupStatus status) {
                  if (backup_) backup_->set_status(std::move(status));
                }}),
      coverage_(
          {services.core.loop(), system_clock(), services.core.request_workers(),
           services.replica.store(), services.core.peers(),
           [&core = services.core](const model::Job& job, const needs::Needs& needs) {
             const auto need = leader::executor_need(job, core.executors(), core.peers());
             return !core.peers().select(job.tags, system_random(), nullptr, needs, need).empty();
           }},
          services.replica.is_loading_jobs() ? SIZE_MAX : services.replica.index().size()),
      regions_({services.core.loop(), system_clock(), services.core.request_workers(),
                services.replica.store(), services.replica.raft(), services.core.peers(),
                [&core = services.core](const model::Job& job) {
                  return leader::executor_need(job, core.executors(), core.peers());
                },
                std::bind_front(&ServerHealth::can_decrypt, this)}),
      clock_check_(services.parts.leader.runner_services(),
                   [this] {
                     return may_be_unset(read_machine_clock(system_clock().wall())) ||
                            monitor_.may_be_behind(state::kClockBack);
                   }),
      steering_({services.core.loop(), system_clock(), services.replica.raft(),
                 services.core.peers(), services.parts.hand_over, services.core.config().node_name,
                 services.core.config().election_timeout(),
                 std::bind_front(&ServerHealth::health_of, this)}),
      settings_(cluster::digest_settings(services.core.config())) {
  services.parts.leader.add_duty(
      {[this] { clock_check_.start(); }, [this] { clock_check_.stop(); }});
  services.parts.leader.add_duty({[this] { leading_since_ = system_clock().steady(); }});
  job_findings_.load(services.replica.index());
  services.replica.subscribe_to_loaded_jobs(
      [this](const state::JobChanged& job) { job_findings_.update(job.summary); });
  services.replica.subscribe(server::Replica::Stage::AfterIndex,
                             [this](const state::Change& change) { state::notify(*this, change); });
  services.parts.leader.add_duty(leader::Duty::of(steering_, true));
  if (services.parts.backup != nullptr) backup_.emplace(services.core, services.parts, monitor_);
}

void ServerHealth::write_report(v1::NodeReport* report) const {
  cluster::write_report(monitor_.report(), system_clock().wall(), report);
  report->mutable_setting_digests()->insert(settings_.begin(), settings_.end());
  cluster::write_loads(monitor_.loads(false), report);
  if (backup_) backup_->write_report(report);
  for (const store::AnnouncedFinding& finding : services_.alerts.unrecorded().list())
    report->add_announced_keys(finding.key());
}

void ServerHealth::on_change(const state::JobChanged& change) {
  job_findings_.update(change.summary);
  if (!change.definition_changed) return;
  coverage_.on_job_saved(change.definition_row);
  regions_.on_jobs_changed();
}

ServerHealth::SnapshotFile ServerHealth::find_snapshot_file(const config::Snapshots& settings,
                                                            const Path& data) {
  const auto newest = archive::newest_snapshot(settings.directory);
  if (settings.is_continuous && !config::is_s3_url(settings.directory.string())) {
    return {newest ? std::optional(newest->written_at) : std::nullopt,
            is_inside_directory(settings.directory / "continuous", data)};
  }
  if (!newest) return {};
  return {newest->written_at, settings.command.empty() && is_inside_directory(newest->path, data)};
}

std::optional<Instant> ServerHealth::last_snapshot() const {
  return std::max(snapshot_file_.value().written_at, services_.parts.snapshots.last_upload());
}

cluster::Findings ServerHealth::own_findings() const {
  const config::Config& config = services_.core.config();
  const std::string& name = config.node_name;
  const Duration now = system_clock().steady();
  cluster::Findings found = services_.core.own_findings();
  add_findings(&found, cluster::check_replication(name, services_.replica.raft().status(), now));
  if (services_.replica.store().is_out_of_space())
    found.push_back(describe_full_store(name, services_.core.config().data_dir));
  add_findings(&found, services_.drills.findings());
  add_findings(&found, services_.rescue.findings());
  if (backup_) add_findings(&found, backup_->findings(services_.replica.raft().status()));
  if (!services_.parts.leader.is_established()) return found;
  add_findings(&found, services_.credential_findings());
  add_findings(&found, services_.alerts.leader_findings());
  add_findings(&found, check_standby_settings());
  add_findings(&found, check_delay(services_.parts.leader.launcher().delay()));
  add_findings(&found, check_overload(name, services_.parts.leader.launcher().overload()));
  add_findings(&found, check_schedule_clock(name, clock_check_));
  add_findings(&found, check_paused_pools(services_.parts.leader));
  if (!services_.replica.is_scheduler_paused())  // No wait expires during a pause.
    add_findings(&found, check_waits(services_.parts.leader));
  const cluster::BackupFacts backups{
      .leader = name,
      .leading_for = now - leading_since_,
      .interval = config.snapshots.interval,
      .newest = last_snapshot(),
      .is_failing = services_.parts.snapshots.is_failing(),
      .is_only_local = snapshot_file_.value().is_only_local,
      .has_jobs = services_.replica.index().size() > 0,
      .continuous = backup_ ? std::optional(backup_->status()) : std::nullopt};
  add_findings(&found, cluster::check_backups(backups, system_clock().wall()));
  add_findings(&found, cluster::check_backup_location(name, config.snapshots.directory,
                                                      services_.parts.snapshots.location_facts()));
  return found;
}

cluster::ClusterFacts ServerHealth::facts(const model::RaftConfiguration& peers) const {
  cluster::ClusterFacts facts{.peers = peers,
                              .reported = monitor_.findings(),
                              .last_snapshot = last_snapshot(),
                              .is_read_only = services_.replica.is_paused(),
                              .drained_nodes = services_.core.peers().drained()};
  facts.regions = std::make_shared<cluster::RegionStatus>(regions_.status());
  facts.loads = monitor_.loads(true);
  facts.loads[services_.core.config().node_name] = services_.core.load();
  if (backup_) facts.backup = backup_->status();
  const bool is_loading = services_.replica.is_loading_jobs();
  const bool is_behind = services_.replica.index().is_behind();
  if (is_loading || coverage_.is_unchecked() || is_behind) {
    const std::string& name = services_.core.config().node_name;
    facts.reported.push_back(cluster::make_finding(
        "jobs_loading", name,
        name + (is_behind ? " is behind the leader, so it may show earlier states of jobs"
                          : " has just started, and cannot list or check all jobs yet")));
  }
  // Without a leader, the nodes that seem to be down may only be cut off from this server.
  const bool has_leader = services_.replica.raft().status().has_leader;
  if (has_leader) {
    add_findings(&facts.reported, coverage_.findings());
    add_findings(&facts.reported, calendar_findings_.value());
    add_findings(&facts.reported, services_.alerts.outbox_findings());
    facts.advice = services_.alerts.advice();
    if (!is_loading) add_findings(&facts.reported, job_findings_.findings());
    add_findings(&facts.reported, facts.regions->findings);
  } else {
    facts.no_leader = services_.leaderless.finding();
  }
  if (services_.replica.is_scheduler_paused()) facts.scheduler_pause = "by an operator";
  for (const auto& [name, peer] : services_.core.peers().all()) {
    if (peer.is_server) {
      facts.server_versions[name] = cluster::tag_of(peer.tags, "version");
      facts.server_placements[name] = {peer.datacenter, peer.is_witness, peer.leader_priority};
    }
    if (peer.is_alive() && peer.is_dkron4_server()) facts.dkron4_servers.insert(name);
    if (has_leader && !peer.is_server && peer.status == gossip::MemberStatus::Failed)
      facts.failed_agents.insert(name);
  }
  add_findings(&facts.reported, services_.core.membership().outdated_nodes(services_.core.peers()));
  for (const store::FencedServer& server : services_.recovery.fenced_servers())
    facts.fenced_servers.push_back(server.name());
  return facts;
}

std::optional<bool> ServerHealth::can_decrypt(const std::string& server) const {
  if (server == services_.core.config().node_name)
    return services_.core.security().secrets().count_undecryptable() == 0;
  const cluster::Findings* report = monitor_.find_report(server);
  if (report == nullptr) return std::nullopt;
  return !has_finding(*report, "secrets_undecryptable", server);
}

std::optional<cluster::LeaderSteering::Health> ServerHealth::health_of(
    const std::string& server) const {
  const std::optional<bool> has_keys = can_decrypt(server);
  if (!has_keys) return std::nullopt;
  const cluster::Findings* report = monitor_.find_report(server);
  const bool has_fault = report != nullptr && (has_finding(*report, "voter_stuck", server) ||
                                               has_finding(*report, "disk_full", server) ||
                                               has_finding(*report, "clock_skew", server));
  return {{*has_keys, !has_fault}};
}

cluster::Findings ServerHealth::check_standby_settings() const {
  cluster::Findings found;
  for (const cluster::Peer* server : services_.core.peers().alive_servers()) {
    if (!server->is_standby || server->is_witness) continue;
    const std::string& name = server->name;
    add_findings(&found, cluster::compare_settings(settings_, name, monitor_.settings_of(name)));
  }
  return found;
}

void ServerHealth::reload(config::Config config) {
  config.snapshots = services_.core.config().snapshots;  // They need a restart.
  settings_ = cluster::digest_settings(config);
}

}  // namespace dkron::agent
