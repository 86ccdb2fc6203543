#include "coordination/cluster/health/node_report.h"

#include <cstddef>

#include "lib/base/text/saved_text.h"
#include "node_report.pb.h"

namespace dkron::cluster {
namespace {

constexpr std::size_t kFindingsPerAgent = 16;
constexpr std::size_t kFindingsPerServer = 1'000;
constexpr std::size_t kReportedTextBytes = 1'000;

std::string reported_text(std::string_view text) {
  return escape_control_characters(text.substr(0, kReportedTextBytes));
}

}  // namespace

void write_report(const Findings& findings, Instant now, v1::NodeReport* report) {
  report->set_time_ns(now.unix_nanos());
  for (const Finding& finding : findings) {
    if (static_cast<std::size_t>(report->findings_size()) == kFindingsPerServer) break;
    v1::NodeReport::Finding& row = *report->add_findings();
    row.set_code(finding.code);
    row.set_is_warning(finding.severity == Severity::Warning);
    row.set_node(finding.node);
    row.set_cause(finding.cause);
    row.set_next_step(finding.next_step);
  }
}

Findings read_report(const v1::NodeReport& report, const std::string& agent) {
  Findings findings;
  for (const v1::NodeReport::Finding& row : report.findings()) {
    if (findings.size() == (agent.empty() ? kFindingsPerServer : kFindingsPerAgent)) break;
    Severity severity = row.is_warning() ? Severity::Warning : Severity::Degraded;
    if (const FindingKind* kind = find_kind(row.code())) severity = kind->severity;
    if (!agent.empty() && severity == Severity::Critical) continue;
    findings.push_back({reported_text(row.code()), severity,
                        agent.empty() ? reported_text(row.node()) : agent,
                        reported_text(row.cause()), reported_text(row.next_step())});
  }
  return findings;
}

void write_backup_status(const archive::BackupStatus& status, v1::NodeReport* report) {
  v1::NodeReport::Backup& backup = *report->mutable_backup();
  backup.set_location(status.location);
  backup.set_timeline(status.timeline);
  backup.set_lag_ns(status.lag.count());
  for (const archive::RestorableRange& range : status.ranges) {
    auto& row = *backup.add_ranges();
    row.set_first_index(range.first_index);
    row.set_last_index(range.last_index);
    row.set_from_ns(range.from.unix_nanos());
    row.set_until_ns(range.until.unix_nanos());
    row.set_is_checked(range.is_checked);
  }
}

archive::BackupStatus read_backup_status(const v1::NodeReport& report) {
  archive::BackupStatus status{reported_text(report.backup().location())};
  status.timeline = reported_text(report.backup().timeline());
  status.lag = Duration(report.backup().lag_ns());
  for (const auto& row : report.backup().ranges()) {
    if (status.ranges.size() == archive::BackupStatus::kRangesLimit) break;
    status.ranges.push_back({row.first_index(), row.last_index(),
                             Instant::from_unix_nanos(row.from_ns()),
                             Instant::from_unix_nanos(row.until_ns()), row.is_checked()});
  }
  return status;
}

void write_loads(const MachineLoads& loads, v1::NodeReport* report) {
  for (const auto& [node, load] : loads) {
    v1::NodeReport::Load& row = *report->add_loads();
    row.set_node(node);
    if (load.load_hundredths) row.set_load_hundredths(*load.load_hundredths);
    if (load.free_memory_bytes) row.set_free_memory_bytes(*load.free_memory_bytes);
  }
}

MachineLoads read_loads(const v1::NodeReport& report, const std::string& agent) {
  MachineLoads loads;
  for (const v1::NodeReport::Load& row : report.loads()) {
    if (!agent.empty() && row.node() != agent) continue;
    MachineLoad& load = loads[row.node()];
    if (row.has_load_hundredths()) load.load_hundredths = row.load_hundredths();
    if (row.has_free_memory_bytes()) load.free_memory_bytes = row.free_memory_bytes();
  }
  return loads;
}

}  // namespace dkron::cluster
