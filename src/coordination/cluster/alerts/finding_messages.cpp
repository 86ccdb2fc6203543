#include "coordination/cluster/alerts/finding_messages.h"

#include <fmt/format.h>

#include <algorithm>

#include "domain/model/unicode.h"
#include "lib/base/checksum.h"
#include "lib/base/text/lists.h"

namespace dkron::cluster {
namespace {

constexpr int kAnnouncedJobsLimit = 5;

std::string announced_text(std::string_view text) {
  constexpr std::size_t kLimitBytes = 1'000;
  return model::to_valid_utf8(std::string(text.substr(0, kLimitBytes)));
}

std::string_view title_of_code(std::string_view code) {
  const FindingKind* kind = find_kind(code);
  return kind != nullptr ? kind->title : code;
}

}  // namespace

bool is_about_backups(std::string_view code) {
  return code.starts_with("backup_") || code == "continuous_backup_failing";
}

std::string_view mildest_form_of(std::string_view code) {
  if (code == "deadlines_missed") return "deadlines_at_risk";
  if (code == "certificate_expired") return "certificate_expiring";
  return code == "disk_full" ? "disk_low" : code;
}

std::string announcement_key(const Finding& finding) {
  if (finding.severity == Severity::Critical) return std::string(kOutageKey);
  // These name whichever server does the work at the moment.
  if (is_about_backups(finding.code) || finding.is("drill_failed")) return finding.code;
  const std::string& subject = finding.is("insecure_setting") ? finding.cause : finding.node;
  return fmt::format("{}/{:x}", finding.code, checksum64(subject));
}

Findings find_outage_causes(const Findings& findings, bool is_blocked) {
  Findings causes = findings;
  // The cause of an outage names the missing servers.
  std::erase_if(causes, [](const Finding& one) {
    return one.severity == Severity::Warning || one.is("voter_down") || one.is("node_unreachable");
  });
  std::ranges::stable_sort(
      causes, {}, [](const Finding& one) { return std::pair(one.severity, !one.is("disk_full")); });
  if (!causes.empty() && causes.front().severity != Severity::Critical && !is_blocked)
    causes.clear();
  return causes;
}

bool has_worsened(const store::AnnouncedFinding& sent, const Finding& finding, Duration age) {
  // With this many examples, further jobs may show only in the count in the cause.
  constexpr std::size_t kManyExamples = 5;
  const std::string& last_code = sent.latest_code().empty() ? sent.code() : sent.latest_code();
  if (finding.is("quorum_lost") && last_code != finding.code) return age >= minutes(2);
  const bool has_new_job = std::ranges::any_of(finding.jobs, [&sent](const std::string& job) {
    return !std::ranges::contains(sent.job_hashes(), checksum64(job));
  });
  if (has_new_job) return age >= kFindingRepeatInterval;
  return finding.jobs.size() >= kManyExamples && age >= hours(1) &&
         announced_text(finding.cause) != sent.cause();
}

state::FindingUpdate describe_appearance(const Finding& finding, Instant since,
                                         const store::AnnouncedFinding* open) {
  state::FindingUpdate update;
  store::AnnouncedFinding& row = *update.mutable_finding();
  row.set_key(announcement_key(finding));
  row.set_code(open != nullptr ? open->code() : finding.code);
  if (row.code() != finding.code) row.set_latest_code(finding.code);
  row.set_next_step(announced_text(finding.next_step));
  row.set_node(announced_text(finding.node));
  row.set_cause(announced_text(finding.cause));
  row.set_since_ns(since.floor_seconds().unix_nanos());
  for (const std::string& job : finding.jobs) {
    row.add_job_hashes(checksum64(job));
    if (row.jobs_size() < kAnnouncedJobsLimit) row.add_jobs(job);
  }
  const std::string jobs =
      finding.jobs.empty() ? "" : "\nJobs include: " + announced_text(joined(finding.jobs));
  update.set_text(fmt::format(
      "{} ({}, {})\nCause: {}{}\nNext step: {}", title_of_code(finding.code), finding.code,
      severity_name(finding.severity), row.cause(), jobs, announced_text(finding.next_step)));
  return update;
}

state::FindingUpdate describe_clearing(const store::AnnouncedFinding& finding) {
  state::FindingUpdate update;
  *update.mutable_finding() = finding;
  update.set_is_cleared(true);
  update.set_text(fmt::format(
      "Cleared: {} ({})\nIt began at {}: {}{}", title_of_code(finding.code()), finding.code(),
      format_rfc3339(Instant::from_unix_nanos(finding.since_ns())), finding.cause(),
      finding.key() == kOutageKey ? "\nNext step: See `dkron catch-up` for missed runs" : ""));
  return update;
}

}  // namespace dkron::cluster
