#include "roles/leader/incidents/cluster_problems.h"

#include <algorithm>
#include <array>

#include "coordination/cluster/alerts/finding_announcer.h"
#include "coordination/cluster/alerts/finding_messages.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"

namespace dkron::leader {
namespace {

using cluster::KnownCode;

// They describe a set-up, or something that an operator has chosen.
constexpr auto kAdviceCodes = std::to_array<KnownCode>(
    {"alerts_off", "backup_off", "backup_only_local", "dkron4_servers", "even_voters",
     "insecure_setting", "job_dir_unsafe", "jobs_loading", "mixed_versions", "node_unregistered",
     "nodes_drained", "nodes_joining", "read_only", "recovery_kit_unsaved", "rotation_unfinished",
     "site_holds_quorum", "standby_settings_differ", "tags_ignored"});
// Each of their jobs is a problem of its own.
constexpr auto kSummaryCodes = std::to_array<KnownCode>(
    {"deadlines_at_risk", "deadlines_missed", "pipelines_failed", "times_undecided", "work_owed"});

template <class Codes>
bool has_code(const Codes& codes, std::string_view code) {
  return std::ranges::any_of(codes, [code](KnownCode one) { return one.kind.code == code; });
}

std::string incident_key_of(const store::AnnouncedFinding& finding) {
  if (finding.code() == "insecure_setting" || finding.key() == finding.code()) return finding.key();
  std::string key(cluster::mildest_form_of(finding.code()));
  return finding.node().empty() ? key : key + "/" + finding.node();
}

Problem problem_of(const store::AnnouncedFinding& finding, const cluster::FindingKind& kind) {
  Problem problem{.key = incident_key_of(finding), .onset_ns = finding.since_ns()};
  if (kind.severity == cluster::Severity::Degraded) problem.severity = alerts::Severity::Error;
  if (has_code(kAdviceCodes, kind.code)) problem.severity = alerts::Severity::Info;
  problem.title = std::string(kind.title) + ": " + finding.cause();
  problem.text = "Next step: " +
                 (finding.next_step().empty() ? std::string(kind.next_step) : finding.next_step());
  problem.examples.assign(finding.jobs().begin(), finding.jobs().end());
  return problem;
}

}  // namespace

Result<Problems> read_cluster_problems(const store::Reader& reader,
                                       const cluster::Findings& present, Instant now) {
  DK_ASSIGN(const auto findings,
            state::read_message<store::AnnouncedFindings>(reader, state::kAnnouncedFindingsKey));
  DK_ASSIGN(const auto scheduler, state::read_scheduler(reader));
  // What the outage has cost is known only after this pause.
  const bool is_recovering = scheduler.pause().holds_all();
  // The record of a pause outlasts it, and may be that of an earlier one.
  const bool has_lasting_pause =
      scheduler.has_pause() && std::chrono::abs(now - model::get_time(scheduler.pause().since())) >=
                                   cluster::FindingAnnouncer::kAppearAfter;
  Problems problems;
  if (is_recovering) {
    problems.push_back({.severity = alerts::Severity::Error,
                        .key = std::string(kOutageIncident),
                        .title = "The scheduler is paused since a recovery or a restore",
                        .text = "Next step: Check `dkron scheduler resume --dry-run`, and then run "
                                "`dkron scheduler resume`"});
  }
  const auto add = [&](const store::AnnouncedFinding& finding, bool is_unconfirmed) {
    const cluster::FindingKind* kind = cluster::find_kind(finding.code());
    if (kind == nullptr || finding.key() == cluster::kOutageKey) return;
    const bool is_pause = kind->code == kPauseIncident;
    if ((is_pause && is_recovering) || has_code(kSummaryCodes, kind->code)) return;
    problems.emplace_back(problem_of(finding, *kind)).is_unconfirmed =
        is_unconfirmed || (is_pause && !has_lasting_pause);
  };
  for (const store::AnnouncedFinding& finding : findings.list()) add(finding, false);
  for (const cluster::Finding& finding : present) {
    if (state::find_announced(findings, cluster::announcement_key(finding)) == nullptr)
      add(cluster::describe_appearance(finding, Instant::from_unix(0), nullptr).finding(), true);
  }
  return problems;
}

}  // namespace dkron::leader
