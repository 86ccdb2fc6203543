// The descriptor of the cluster itself, its scheduler and its nodes.
#include <algorithm>

#include "core/state/alerts/alert_rows.h"
#include "core/state/cluster/announced_findings.h"
#include "core/state/cluster/outages.h"
#include "core/state/cluster/rules.h"
#include "core/state/subject_builder.h"
#include "core/state/views.h"

namespace dkron::state {
namespace {

// The cluster keeps its own ID and version, but must never reuse a uid of the archive.
bool reserve_archived_uids(RestoredRow* row) {
  store::ClusterState cluster;
  if (!parse_into(row->value, &cluster)) return false;
  row->used_uid = cluster.last_uid();
  return true;
}

Result<void> check_cluster(InvariantCheck& check) {
  DK_ASSIGN(const auto drained, read_drained_nodes(check.reader));
  check.expect(std::ranges::adjacent_find(drained.list(), std::greater_equal(),
                                          &store::DrainedNode::name) == drained.list().end(),
               "the drained nodes are not sorted and distinct");
  DK_ASSIGN(const auto findings,
            read_message<store::AnnouncedFindings>(check.reader, kAnnouncedFindingsKey));
  check.expect(std::ranges::adjacent_find(findings.list(), std::greater_equal(),
                                          &store::AnnouncedFinding::key) == findings.list().end(),
               "the announced findings are not sorted and distinct");
  DK_ASSIGN(const auto outages, read_message<store::Outages>(check.reader, kOutagesKey));
  std::int64_t previous_end = 0;
  for (const store::Outage& outage : outages.list()) {
    check.expect(previous_end <= outage.since_ns() && outage.since_ns() < outage.until_ns(),
                 "the outages overlap or are not in order");
    previous_end = outage.until_ns();
  }
  return {};
}

}  // namespace

Subject cluster_subject() {
  Subject subject;
  subject.commands = {
      command_row<apply_init_cluster>(Kind::InitCluster, "InitCluster", 1, Origin::Cluster,
                                      [](auto&, auto&) { return "cluster ID recorded"; }),
      command_row<apply_set_pause, prepare_as_sent>(Kind::SetPause, "SetPause", 1, Origin::User,
                                                    [](auto&, auto& c) {
                                                      return c.paused() ? "job submissions paused"
                                                                        : "job submissions resumed";
                                                    }),
      command_row<apply_record_recovery>(Kind::RecordRecovery, "RecordRecovery", 1, Origin::Cluster,
                                         [](auto&, auto&) { return "recovery recorded"; }),
      // The leader proposes it only when every member supports the version that it carries.
      command_row<apply_set_cluster_version>(
          Kind::SetClusterVersion, "SetClusterVersion", 1, Origin::Cluster,
          [](auto&, auto& c) {
            return "cluster version raised to " + std::to_string(c.version());
          }),
      command_row<apply_pause_scheduler, prepare_pause_scheduler>(
          Kind::PauseScheduler, "PauseScheduler", 3, Origin::User,
          [](auto&, auto&) { return "scheduler paused"; }),
      command_row<apply_resume_scheduler, prepare_resume_scheduler>(
          Kind::ResumeScheduler, "ResumeScheduler", 3, Origin::User,
          [](auto&, auto& c) {
            return c.skips_missed() ? "scheduler resumed, skipping missed runs"
                                    : "scheduler resumed";
          }),
      command_row<apply_record_backlog>(Kind::RecordBacklog, "RecordBacklog", 9, Origin::Cluster,
                                        [](auto&, auto&) { return "scheduler backlog recorded"; }),
      command_row<apply_set_node_drain, prepare_set_node_drain>(
          Kind::SetNodeDrain, "SetNodeDrain", 3, Origin::User,
          [](auto&, auto& c) {
            return "node " + c.node().name() + (c.drained() ? " drained" : " undrained");
          }),
      command_row<apply_set_fenced_server, prepare_set_fenced_server>(
          Kind::SetFencedServer, "SetFencedServer", 3, Origin::Cluster,
          [](auto&, auto& c) {
            return "server " + c.server().name() +
                   (c.forget() ? " no longer listed as fenced" : " listed as fenced");
          }),
      command_row<apply_update_regions>(Kind::UpdateRegions, "UpdateRegions", 9, Origin::Cluster,
                                        [](auto&, auto& c) {
                                          return c.completes_switch() ? "region switch completed"
                                                                      : "standby heartbeat";
                                        }),
      command_row<apply_switch_region, prepare_switch_region>(
          Kind::SwitchRegion, "SwitchRegion", 9, Origin::User,
          [](auto&, auto& c) { return "switch to region " + c.to() + " started"; }),
      command_row<apply_announce_findings, prepare_as_sent>(
          Kind::AnnounceFindings, "AnnounceFindings", kAnnouncedFindingsVersion, Origin::Cluster,
          [](auto&, auto&) { return "health findings announced"; }),
      command_row<apply_outage_alert, prepare_outage_alert>(
          Kind::ReportOutageAlert, "ReportOutageAlert", kAlertsVersion, Origin::Cluster,
          [](auto&, auto&) { return "alert about an outage recorded"; }),
      command_row<apply_report_outage, prepare_as_sent>(
          Kind::ReportOutage, "ReportOutage", kOutagesVersion, Origin::Cluster,
          [](auto&, auto&) { return "outage recorded"; }),
  };
  subject.rows = {
      {.prefix = store::keys::kCluster,
       .restore = Restore::Dropped,
       .adapt = reserve_archived_uids},
      {.prefix = store::keys::kApplied, .restore = Restore::NotArchived},
      {.prefix = kAnnouncedFindingsKey, .restore = Restore::NotArchived},
      {.prefix = kOutagesKey, .is_readable = is_row_of<store::Outages>},
      {.prefix = store::keys::kDrained, .restore = Restore::NotArchived},
      {.prefix = store::keys::kFenced, .restore = Restore::NotArchived},
      {.prefix = store::keys::kRecoveries, .restore = Restore::NotArchived},
      {.prefix = store::keys::kRegions, .restore = Restore::NotArchived},
      {.prefix = store::keys::kScheduler, .restore = Restore::NotArchived},
      {.prefix = store::keys::kRequests, .restore = Restore::NotArchived},
      {.prefix = "r/", .restore = Restore::NotArchived},
  };
  subject.check = check_cluster;
  return subject;
}

}  // namespace dkron::state
