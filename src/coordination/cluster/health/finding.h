// Finding: one thing that is wrong with a cluster, and the table of all codes. Plain values.
//
// `dkron status`, the health route, the web UI, the metric and the alerts all show findings. A new
// check needs a row here, and a section in docs/operations/troubleshooting.md.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace dkron::cluster {

// Critical: no runs start. Degraded: scheduling is threatened. Warning: advice.
enum class Severity : std::uint8_t { Critical, Degraded, Warning };

constexpr const char* severity_name(Severity severity) {
  if (severity == Severity::Critical) return "critical";
  return severity == Severity::Degraded ? "degraded" : "warning";
}

struct FindingKind {
  std::string_view code;  // Programs depend on it.
  Severity severity;
  std::string_view title;
  std::string_view next_step;
};

inline constexpr auto kFindingKinds = std::to_array<FindingKind>({
    {"no_leader", Severity::Critical, "No leader",
     "Check the other servers with `dkron raft list-peers`"},
    {"election", Severity::Critical, "No leader: election in progress",
     "Check again in 10 seconds with `dkron raft list-peers`"},
    {"voters_unreachable", Severity::Critical, "No leader: running servers cannot connect",
     "Repair the connections to the running servers; `dkron status` shows the causes. A server "
     "that has just crashed is marked as failed within seconds"},
    {"server_isolated", Severity::Critical, "No leader: this server reaches no other node",
     "Check the network, and `dkron status` on the other servers. Start them if they are down. "
     "Use `dkron recover` only after you have confirmed that they are permanently lost"},
    {"quorum_lost", Severity::Critical, "No leader: quorum lost",
     "Start the missing servers, or run `dkron recover` if they are permanently lost and not only "
     "cut off by the network"},
    {"active_region_unreachable", Severity::Critical, "No leader: the active region is unreachable",
     "Check `dkron status` in that region. If it is lost, and not only cut off by the network, run "
     "`dkron recover` here to take over"},
    {"witness_leading", Severity::Critical, "No leader: only a witness is current",
     "If this lasts, start or repair a server that is not a witness"},
    {"cannot_commit", Severity::Critical, "The leader cannot commit",
     "Start or repair the other voters, and check the leader's disk"},
    {"voter_down", Severity::Degraded, "A voter is down", "Start the server, or replace it"},
    {"voter_stuck", Severity::Degraded, "A voter makes no progress",
     "Check its log, its disk and its connection to the leader"},
    {"node_unreachable", Severity::Degraded, "A node is unreachable by RPC",
     "Check the certificates of both nodes, the advertised address and the firewall"},
    {"server_fenced", Severity::Degraded, "A server is fenced",
     "See `dkron recover diff`, then run `dkron recover rejoin`"},
    {"certificate_expired", Severity::Degraded, "A certificate has expired",
     "Replace the certificate, and send SIGHUP to the node"},
    {"renewal_failing", Severity::Degraded, "A node cannot renew its credentials",
     "Check its log, its credentials-dir and its connections to the servers"},
    {"credentials_stuck", Severity::Degraded, "A removal or a rotation keeps failing",
     "See the leader's log, and check its credentials-dir"},
    {"clock_skew", Severity::Degraded, "A clock is wrong", "Synchronize all clocks with NTP"},
    {"schedule_ahead", Severity::Degraded, "Jobs were scheduled by a clock that was ahead",
     "Synchronize all clocks with NTP"},
    {"disk_full", Severity::Degraded, "A disk is full or cannot be written",
     "Free some space, or repair the disk"},
    {"started_empty", Severity::Degraded, "A server started without its data",
     "Mount its volume and restart it, or restore a snapshot"},
    {"secrets_undecryptable", Severity::Degraded, "A server cannot decrypt the secrets",
     "See `dkron secret list`, add the missing key to its secrets-key-file, and send it SIGHUP"},
    {"node_outdated", Severity::Degraded, "A node runs a release that is too old",
     "Upgrade it to this release, and remove its max-cluster-version"},
    {"jobs_without_node", Severity::Degraded, "Jobs have no node to run on",
     "Start or undrain their nodes, correct their tags, or disable them"},
    {"scheduler_behind", Severity::Degraded, "Due jobs are waiting to be launched",
     "If their number does not fall, spread or reduce the load, or add capacity"},
    {"scheduler_overloaded", Severity::Degraded, "The leader cannot launch runs on time",
     "Check the CPU and the disks of the servers, or spread or reduce the load"},
    {"node_stalling", Severity::Degraded, "A node keeps stalling",
     "Check the CPU limit, the swap and the other work on its host"},
    {"backup_failing", Severity::Degraded, "Automatic snapshots are failing",
     "See the leader's log"},
    {"continuous_backup_failing", Severity::Degraded, "The continuous backup is failing",
     "Check snapshot-dir, and see the leader's log"},
    {"backup_second_writer", Severity::Degraded, "The backup has a second writer",
     "Stop it, because a copy may also be running your jobs, or give it its own snapshot-dir"},
    {"drill_failed", Severity::Degraded, "The last drill could not prove a restore",
     "Run `dkron drill` on that server, or see its log"},
    {"standby_lagging", Severity::Degraded, "A standby region is behind",
     "Check its servers, and the link between the regions"},
    {"region_switch_unfinished", Severity::Degraded, "A region switch is unfinished",
     "Start the servers of the new region, or switch back with `dkron region switch`"},
    {"standby_not_ready", Severity::Warning, "A failover would not run all jobs",
     "See `dkron region status`"},
    {"standby_down", Severity::Warning, "A standby server is down or behind",
     "Start or repair it, or remove it if it is permanently gone"},
    {"standby_settings_differ", Severity::Warning, "A standby has other settings",
     "Give it the same settings, unless you want them to change in a failover"},
    {"standby_refused", Severity::Warning, "A server cannot become a standby",
     "See docs/operations/regions.md"},
    {"backup_gap", Severity::Warning, "The continuous backup has a gap",
     "See `dkron snapshot list` for the times that can be restored"},
    {"backup_ambiguous", Severity::Warning, "The backup has several histories",
     "A restore needs --timeline until you delete that timeline's files; see "
     "docs/operations/backup.md"},
    {"backup_deletions_failing", Severity::Warning, "Expired backup files cannot be deleted",
     "Grant the permission to delete, or keep the files for longer than the store locks them"},
    {"drill_overdue", Severity::Warning, "A drill is overdue",
     "Set drill-interval on every server, and see their logs"},
    {"agent_failed", Severity::Warning, "An agent has failed",
     "Start it, or remove it if it is permanently gone"},
    {"certificate_expiring", Severity::Warning, "A certificate expires soon",
     "Replace the certificate, and send SIGHUP to the node"},
    {"recovery_kit_unsaved", Severity::Warning, "The recovery kit is not saved",
     "Run `dkron recovery-kit save FILE` on a server, move the file off the cluster, and run "
     "`dkron recovery-kit confirm`"},
    {"rotation_unfinished", Severity::Warning, "A key rotation is unfinished",
     "See `dkron rotate status`, and start or remove the nodes that it waits for"},
    {"tags_ignored", Severity::Warning, "An agent has tags that are not bound to it",
     "Remove them, or run `dkron join` on it with a token that has all its tags"},
    {"node_unregistered", Severity::Warning, "A member is not registered",
     "Set credentials-dir on it, or run `dkron join` on it. If it is a stranger, rotate the gossip "
     "key"},
    {"disk_low", Severity::Warning, "A disk is nearly full",
     "Free some space, or enlarge the disk"},
    {"state_rescued", Severity::Warning, "A server lost its data directory",
     "Find the cause in its log. Restore that snapshot if jobs are missing, and then delete it"},
    {"job_dir_unsafe", Severity::Warning, "Jobs run among the node's own files",
     "Set job-dir to a directory of their own, move their files there, and restart the node"},
    {"jobs_loading", Severity::Warning, "Jobs are still loading",
     "Check again in a few seconds, or ask another server"},
    {"nodes_joining", Severity::Warning, "Jobs have no node yet",
     "Check again in 10 seconds, when their nodes have had time to join"},
    {"reload_failed", Severity::Warning, "A node could not reload its configuration",
     "See its log, correct the configuration, and reload it again"},
    {"read_only", Severity::Warning, "Read-only mode", "Turn it off with POST /v1/unpause"},
    {"scheduler_paused", Severity::Warning, "Paused scheduler",
     "Run `dkron scheduler resume` to start scheduled runs again"},
    {"pools_paused", Severity::Warning, "Pools are paused",
     "Run `dkron pool resume NAME` to start their runs again"},
    {"calendars_ending", Severity::Warning, "Calendars are running out",
     "Add further days with `dkron calendar set NAME FILE`, with --complete if none will follow"},
    {"pipelines_failed", Severity::Warning, "Pipeline runs did not succeed",
     "`dkron status` names the step of each, and the command that finishes it"},
    {"deadlines_at_risk", Severity::Warning, "Deadlines are at risk",
     "See the causes with `dkron deadlines`"},
    {"deadlines_missed", Severity::Warning, "Deadlines were missed",
     "See `dkron deadlines`; `dkron status` names the command that finishes each time"},
    {"work_owed", Severity::Warning, "Work is owed",
     "`dkron status` shows the causes, and the commands that finish it"},
    {"times_undecided", Severity::Warning, "Scheduled times may have run",
     "See `dkron owed --cause may_have_run`, check whether the work was done, and then finish, "
     "mark or dismiss them"},
    {"nodes_drained", Severity::Warning, "Nodes are drained",
     "Run `dkron node undrain` after the maintenance"},
    {"runs_waiting", Severity::Warning, "Runs have waited long for a slot",
     "See `dkron pool list` and `dkron members`, then raise the limits or add nodes"},
    {"notifications_failing", Severity::Warning, "A notification destination keeps failing",
     "See `dkron notify list`, repair the destination, and run `dkron notify retry --all`"},
    {"job_notifications_failing", Severity::Warning, "A job's own destination keeps failing",
     "See `dkron notify list`, repair the destination, and run `dkron notify retry --job JOB`"},
    {"notifications_dropped", Severity::Warning, "The notification queue has overflowed",
     "See `dkron notify list`, and repair the destinations or discard their notifications"},
    {"heartbeat_failing", Severity::Warning, "The heartbeat is failing",
     "Check heartbeat-url, and the leader's connection to it"},
    {"alerts_off", Severity::Warning, "The cluster reports its problems to nobody",
     "Run `dkron notify add NAME URL`, and set heartbeat-url on every server, unless you alert on "
     "the metrics"},
    {"jobs_notify_nobody", Severity::Warning, "A failing job notifies nobody",
     "Run `dkron notify add NAME URL`"},
    {"backup_off", Severity::Warning, "No automatic backup",
     "Set snapshot-interval on every server, unless you run `dkron snapshot save FILE` regularly"},
    {"backup_stale", Severity::Warning, "No recent backup",
     "Run `dkron snapshot save FILE`, and see the leader's log"},
    {"backup_only_local", Severity::Warning, "Snapshots are in the data directory",
     "Set snapshot-dir to s3://BUCKET/PREFIX or to another disk"},
    {"site_holds_quorum", Severity::Warning, "The cluster depends on one site",
     "Spread the voters over three sites, one of which can be a witness; see "
     "docs/operations/sites.md"},
    {"even_voters", Severity::Warning, "The number of voters is even", "Use an odd number"},
    {"mixed_versions", Severity::Warning, "Server versions differ", "Finish the upgrade"},
    {"dkron4_servers", Severity::Warning, "Dkron 4 servers are members",
     "Stop them, or give the two clusters separate gossip pools"},
    {"insecure_setting", Severity::Warning, "A setting is insecure",
     "See docs/operations/security.md"},
});

// Null for a code of a later release.
constexpr const FindingKind* find_kind(std::string_view code) {
  for (const FindingKind& kind : kFindingKinds) {
    if (kind.code == code) return &kind;
  }
  return nullptr;
}

// A code that is not in the table does not compile.
struct KnownCode {
  consteval KnownCode(const char* code) : kind(*find_kind(code)) {}
  FindingKind kind;
};

struct Finding {
  std::string code;
  Severity severity = Severity::Warning;
  std::string node;   // Empty if it concerns the whole cluster.
  std::string cause;  // It names the node too, but never a job.
  std::string next_step;
  std::vector<std::string> jobs{};  // Examples. Show only those that the caller may read.
  bool is_pressing = true;          // False while no work depends on it. Only its server knows.
  // Only its server knows these too. They tell whether a team's jobs are concerned.
  std::vector<std::string> known_jobs{};
  bool has_unknown_jobs = false;

  bool is(KnownCode known) const { return code == known.kind.code; }
  std::string text() const { return cause + ". " + next_step; }
};
using Findings = std::vector<Finding>;

// An empty `next_step` stands for the one in the table.
inline Finding make_finding(KnownCode code, std::string node, std::string cause,
                            std::string_view next_step = {}) {
  return {std::string(code.kind.code), code.kind.severity, std::move(node), std::move(cause),
          std::string(next_step.empty() ? code.kind.next_step : next_step)};
}

inline void add_findings(Findings* findings, const Findings& more) {
  findings->insert(findings->end(), more.begin(), more.end());
}

}  // namespace dkron::cluster
