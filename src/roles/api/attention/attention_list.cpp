#include "roles/api/attention/attention_list.h"

#include <algorithm>
#include <array>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "roles/api/attention/job_advice.h"
#include "roles/api/cluster/finding_json.h"
#include "roles/api/history/routes.h"
#include "roles/api/jobs/job_query.h"

namespace dkron::api {
namespace {

using cluster::Finding;
using cluster::Severity;

constexpr std::size_t kDefaultTroubledJobs = 10;
constexpr std::size_t kTroubledJobsLimit = 200;

bool stops_scheduling(const Finding& finding) {
  return finding.severity == Severity::Critical || finding.is("scheduler_paused");
}

// These warnings mean that work is not being done, or that its failures go unreported.
bool ranks_above_jobs(const Finding& finding) {
  return finding.severity != Severity::Warning || stops_scheduling(finding) ||
         finding.is("agent_failed") || finding.is("pools_paused") || finding.is("runs_waiting") ||
         finding.is("times_undecided") || finding.is("notifications_failing");
}

JobAdviser::Leader leader_in(const Finding& finding) {
  if (finding.severity != Severity::Critical) return JobAdviser::Leader::Present;
  const bool may_be_cut_off =
      finding.is("server_isolated") || finding.is("active_region_unreachable");
  return may_be_cut_off ? JobAdviser::Leader::Unknown : JobAdviser::Leader::Missing;
}

// A caller who may not read the cluster's health still learns that no runs start.
void select_findings(const auth::Grant& grant, cluster::Findings* findings) {
  std::erase_if(*findings, [](const Finding& one) {  // Their jobs are listed one by one.
    return one.is("pipelines_failed") || one.is("deadlines_at_risk") || one.is("deadlines_missed");
  });
  std::ranges::stable_sort(*findings, {}, [](const Finding& one) {
    return std::tuple(!stops_scheduling(one), one.severity, !ranks_above_jobs(one));
  });
  const auth::Action health{auth::kByPath, auth::bit(auth::Verb::Read), "/v1/cluster/health"};
  if (auth::authorize(grant.shared_principal(), health)) return;
  std::erase_if(*findings, [](const Finding& one) { return !stops_scheduling(one); });
  for (Finding& one : *findings) {
    const char* cause = leader_in(one) == JobAdviser::Leader::Unknown
                            ? "this server cannot tell whether scheduled runs start"
                            : "no scheduled runs start";
    one = {one.code, one.severity, "", cause, "Ask the cluster's operator"};
  }
}

struct TroubledJobs {
  struct Job {
    Instant last_event;
    std::uint64_t uid = 0;
  };
  // Each job is under its worst trouble, the most recent first.
  std::array<std::vector<Job>, kTroubleKinds.size()> by_kind{};
  std::array<std::size_t, kTroubleKinds.size()> counts{};  // As the filter `attention` counts.
  std::size_t held = 0;
  std::size_t total = 0;
  bool is_loading = false;  // Nothing else is known then.

  void add(const state::JobSummary& job, Instant late_before) {
    bool is_listed = false;
    for (std::size_t kind = 0; kind < kTroubleKinds.size(); ++kind) {
      if (!has_trouble(job, kTroubleKinds.at(kind).trouble, late_before)) continue;
      ++counts.at(kind);
      if (!std::exchange(is_listed, true))
        by_kind.at(kind).push_back({std::max(job.last_error, job.last_missed), job.uid});
    }
    total += is_listed ? 1 : 0;
    held += job.is_held ? 1 : 0;
  }

  // The kinds take turns, so that a common one hides no other.
  void keep(std::size_t limit) {
    std::array<std::size_t, kTroubleKinds.size()> shares{};
    for (std::size_t left = std::min(limit, total), turn = 0; left > 0; ++turn) {
      const std::size_t kind = turn % shares.size();
      if (shares.at(kind) == by_kind.at(kind).size()) continue;
      ++shares.at(kind);
      --left;
    }
    for (std::size_t kind = 0; kind < shares.size(); ++kind) {
      std::ranges::stable_sort(by_kind.at(kind), std::greater<>(), &Job::last_event);
      by_kind.at(kind).resize(shares.at(kind));
    }
  }
};

Result<TroubledJobs> find_troubled_jobs(const Services& services, const Exchange& exchange,
                                        const store::Reader& reader, Instant now) {
  if (services.index.is_loading()) return TroubledJobs{.is_loading = true};
  DK_ASSIGN(const Instant late_before, read_late_before(reader, now));
  DK_ASSIGN(const auto page, find_jobs(exchange, services.index, reader, now,
                                       auth::Capability::Read, [=](const state::JobSummary& job) {
                                         return job.is_held ||
                                                worst_trouble(job, late_before) != nullptr;
                                       }));
  TroubledJobs jobs;
  state::JobSummary job;
  for (const state::JobRef& ref : page.jobs) {
    if (services.index.find(ref.uid, &job)) jobs.add(job, late_before);
  }
  return jobs;
}

void write_job_entry(JsonWriter& json, const state::FoundJob& job, const TroubleKind& kind,
                     const JobAdvice& advice) {
  json.begin_object().field("code", kind.code).field("severity", "job").field("title", kind.title);
  json.field("job", job.state.name()).field("cause", advice.cause);
  json.field("next_step", advice.next_step).field("action", advice.action);
  json.field_if_set("displayname", job.definition.displayname());
  json.field_if_set("description", job.definition.description());
  json.field_if_set("time", advice.time).field_if_set("since", advice.since);
  if (advice.run != 0) json.field("run_id", std::to_string(advice.run));
  if (advice.pipeline_run != 0) json.field("pipeline_run", std::to_string(advice.pipeline_run));
  json.end();
}

Result<void> write_job_entries(JsonWriter& json, const JobAdviser::Context& context,
                               const TroubledJobs& jobs) {
  JobAdviser adviser(context);
  for (std::size_t kind = 0; kind < kTroubleKinds.size(); ++kind) {
    for (const TroubledJobs::Job& listed : jobs.by_kind.at(kind)) {
      DK_ASSIGN(const auto job, state::find_job_rows(context.reader, listed.uid));
      // The store may be ahead of the index.
      const Trouble trouble = kTroubleKinds.at(kind).trouble;
      if (!job || !has_trouble(state::summarize(job->definition, job->state), trouble, context.now))
        continue;
      DK_ASSIGN(const auto advice, adviser.advise(*job, trouble));
      write_job_entry(json, *job, kTroubleKinds.at(kind), advice);
    }
  }
  return {};
}

std::string attention_headline(const cluster::Findings& findings, const TroubledJobs& jobs) {
  const bool are_all_failing =
      jobs.total == jobs.counts.at(static_cast<std::size_t>(Trouble::Failing));
  std::string about_jobs = std::to_string(jobs.total);
  if (jobs.total == 1) about_jobs += are_all_failing ? " job is failing" : " job needs attention";
  if (jobs.total > 1) about_jobs += are_all_failing ? " jobs are failing" : " jobs need attention";
  if (findings.empty() || !ranks_above_jobs(findings.front())) {
    if (jobs.is_loading) return "Jobs are still loading";
    return jobs.total == 0 ? "No jobs need attention" : about_jobs;
  }
  const Finding& worst = findings.front();
  std::string text = worst.is("scheduler_paused") ? "Scheduled runs are paused" : title_of(worst);
  if (worst.severity == Severity::Critical) return text;
  const bool has_other = std::ranges::any_of(findings, [&worst](const Finding& one) {
    return one.severity == Severity::Degraded && one.code != worst.code;
  });
  if (has_other && worst.severity == Severity::Degraded) {
    text = "The cluster is degraded";
  } else if (has_other) {
    text += jobs.total == 0 ? ", and the cluster is degraded" : ", the cluster is degraded";
  }
  return jobs.total == 0 ? text : text + ", and " + about_jobs;
}

}  // namespace

Result<std::string> attention_json(const Services& services, const Exchange& exchange,
                                   cluster::Findings findings) {
  const Instant now = services.clock.wall();
  const auth::Principal& caller = exchange.grant().principal();
  DK_ASSIGN(const auto limit, read_limit(exchange, kDefaultTroubledJobs, kTroubledJobsLimit));
  DK_ASSIGN(auto jobs, find_troubled_jobs(services, exchange, services.store.reader(), now));
  jobs.keep(limit);
  select_findings(exchange.grant(), &findings);
  const auto reader = services.store.snapshot();
  DK_ASSIGN(const auto outages, OutageLog::read(*reader, now));
  const auto leader = findings.empty() ? JobAdviser::Leader::Present : leader_in(findings.front());

  auto json = JsonWriter::object();
  json.field("headline", attention_headline(findings, jobs)).key("entries").begin_array();
  const auto add_ranked = [&](bool is_above) {
    for (const Finding& finding : findings) {
      if (ranks_above_jobs(finding) != is_above) continue;
      json.value(RawJson{finding_json(finding, caller).field_if_set("advice", !is_above).take()});
    }
  };
  add_ranked(true);
  DK_TRY(write_job_entries(json, {*reader, caller, outages, now, leader}, jobs));
  add_ranked(false);
  json.end().key("counts").begin_object();
  if (!jobs.is_loading) {
    json.field("any", jobs.total).field("held", jobs.held);
    for (std::size_t kind = 0; kind < kTroubleKinds.size(); ++kind)
      json.field(kTroubleKinds.at(kind).code, jobs.counts.at(kind));
  }
  json.end();
  if (!outages.all().empty()) json.field("last_outage", RawJson{outages.all().back().to_json()});
  return json.take();
}

}  // namespace dkron::api
