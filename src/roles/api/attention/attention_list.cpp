#include "roles/api/attention/attention_list.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "core/state/calendars/calendars.h"
#include "core/state/pools/pools.h"
#include "core/state/views.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "roles/api/attention/job_advice.h"
#include "roles/api/attention/troubled_jobs.h"
#include "roles/api/cluster/finding_json.h"
#include "roles/api/history/routes.h"
#include "roles/api/owed/owed_groups.h"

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
         finding.is("agent_failed") || finding.is("nodes_joining") || finding.is("pools_paused") ||
         finding.is("runs_waiting") || finding.is("times_undecided") ||
         finding.is("notifications_failing") || finding.is("calendars_ending");
}

JobAdviser::Leader leader_in(const Finding& finding) {
  if (finding.severity != Severity::Critical) return JobAdviser::Leader::Present;
  const bool may_be_cut_off =
      finding.is("server_isolated") || finding.is("active_region_unreachable");
  return may_be_cut_off ? JobAdviser::Leader::Unknown : JobAdviser::Leader::Missing;
}

// One of the caller's jobs that has a run waiting in a paused pool. Empty if there is none.
Result<std::string> find_job_in_paused_pool(const store::Reader& reader,
                                            const auth::Principal& caller) {
  DK_ASSIGN(const auto pools, state::list_pools(reader));
  std::set<std::string> paused;
  for (const store::Pool& pool : pools) {
    if (pool.has_pause()) paused.insert(pool.name());
  }
  std::set<std::uint64_t> uids;
  DK_TRY(state::visit_waiting(reader, 0,
                              [&](const store::OpenGroup& run, const store::Target& target) {
                                if (paused.contains(target.pool())) uids.insert(run.uid());
                              }));
  for (const std::uint64_t uid : uids) {
    DK_ASSIGN(const auto name, reader.get(store::keys::name_of(uid)));
    if (name && auth::may(caller, auth::Capability::Read, *name)) return *name;
  }
  return std::string();
}

// The finding, for those of its calendars that the caller may read.
Result<std::optional<Finding>> restrict_to_readable_calendars(const store::Reader& reader,
                                                              const auth::Grant& grant,
                                                              Instant now) {
  DK_ASSIGN(auto ending, state::list_ending_calendars(reader, now));
  std::erase_if(ending, [&grant](const state::EndingCalendar& one) {
    return !auth::authorize(grant.shared_principal(), {auth::kByPath, auth::bit(auth::Verb::Read),
                                                       "/v1/calendars/" + one.name});
  });
  if (ending.empty()) return std::nullopt;
  return cluster::make_finding("calendars_ending", "",
                               state::describe_ending_calendars(ending, now));
}

// What a caller who may not read the cluster's health learns of a finding: that no runs start,
// that this server cannot tell, or that its own jobs have no node or wait in a paused pool.
Result<std::optional<Finding>> restrict_finding(const store::Reader& reader,
                                                const auth::Principal& caller, const Finding& one) {
  constexpr std::size_t kShownJobs = 10;
  Finding told{one.code, one.severity, "", "no scheduled runs start", "Ask the cluster's operator"};
  if (stops_scheduling(one)) {
    if (leader_in(one) == JobAdviser::Leader::Unknown)
      told.cause = "this server cannot tell whether scheduled runs start";
    return told;
  }
  if (one.is("pools_paused")) {
    DK_ASSIGN(std::string job, find_job_in_paused_pool(reader, caller));
    if (job.empty()) return std::nullopt;
    told.cause = "runs of your jobs wait in a paused pool";
    told.next_step = "See them with `dkron pool waiting`, and ask the cluster's operator";
    told.jobs = {std::move(job)};
    return told;
  }
  if (one.is("jobs_loading"))
    return cluster::make_finding("jobs_loading", "",
                                 "this server's view of your jobs is incomplete");
  if (!one.is("jobs_without_node") && !one.is("nodes_joining")) return std::nullopt;
  for (const std::string& job : one.known_jobs) {
    if (told.jobs.size() < kShownJobs && auth::may(caller, auth::Capability::Read, job))
      told.jobs.push_back(job);
  }
  if (told.jobs.empty()) {
    told.cause = "no live node can run many jobs, which may include yours";
    told.next_step = "Check yours with `dkron job status NAME`";
    return one.has_unknown_jobs ? std::optional(told) : std::nullopt;
  }
  told.cause = "no live node can run some of your jobs";
  told.next_step = "See why with `dkron job status " + told.jobs.front() + "`";
  return told;
}

Result<void> select_findings(const store::Reader& reader, const auth::Grant& grant, Instant now,
                             cluster::Findings* findings) {
  std::erase_if(*findings, [](const Finding& one) {  // Their jobs are listed one by one.
    return one.is("pipelines_failed") || one.is("deadlines_at_risk") || one.is("deadlines_missed");
  });
  std::ranges::stable_sort(*findings, {}, [](const Finding& one) {
    return std::tuple(!stops_scheduling(one), one.severity, !ranks_above_jobs(one));
  });
  const auth::Action health{auth::kByPath, auth::bit(auth::Verb::Read), "/v1/cluster/health"};
  if (auth::authorize(grant.shared_principal(), health)) return {};
  for (const Finding& one : std::exchange(*findings, {})) {
    DK_ASSIGN(auto told, one.is("calendars_ending")
                             ? restrict_to_readable_calendars(reader, grant, now)
                             : restrict_finding(reader, grant.principal(), one));
    if (told) findings->push_back(std::move(*told));
  }
  return {};
}

void write_job_entry(JsonWriter& json, const state::FoundJob& job, const TroubleKind& kind,
                     const JobAdvice& advice, bool is_owed) {
  json.begin_object().field("code", kind.code).field("severity", "job").field("title", kind.title);
  json.field("job", job.state.name()).field("cause", advice.cause);
  json.field("next_step", advice.next_step).field("action", advice.action);
  json.field_if_set("displayname", job.definition.displayname());
  json.field_if_set("description", job.definition.description());
  json.field_if_set("time", advice.time).field_if_set("since", advice.since);
  if (advice.run != 0) json.field("run_id", std::to_string(advice.run));
  if (advice.pipeline_run != 0) json.field("pipeline_run", std::to_string(advice.pipeline_run));
  json.field_if_set("owed", is_owed).end();
}

// Any other next step would lose the scheduled time, or strand its steps.
Result<void> follow_owed_advice(const OwedView& view, std::uint64_t root, Instant now,
                                const std::vector<OwedGroup>& groups, JobAdvice* advice) {
  DK_ASSIGN(const auto job, state::find_job_rows(view.reader(), root));
  if (!job) return {};
  const auto group = std::ranges::find_if(groups, [&job](const OwedGroup& one) {
    return std::ranges::contains(one.jobs, job->state.name());
  });
  advice->next_step = "Run `dkron owed finish " + job->state.name() + "`";
  if (group != groups.end() && group->job_count == 1) {
    DK_ASSIGN(const auto step, describe_next_step(view, *group, now));
    advice->next_step = step.text;
  }
  if (advice->lacks_pipeline_run) advice->action = "finish";
  return {};
}

Result<void> write_job_entries(JsonWriter& json, const JobAdviser::Context& context,
                               const OwedView& view, const TroubledJobs& jobs,
                               const std::vector<OwedGroup>& groups) {
  JobAdviser adviser(context);
  for (const TroubledJobs::Job& listed : jobs.listed) {
    DK_ASSIGN(const auto job, state::find_job_rows(context.reader, listed.uid));
    // The store and the index may be at different entries.
    const TroubleKind& kind = kTroubleKinds.at(listed.kind);
    if (!job ||
        !has_trouble(state::summarize(job->definition, job->state), kind.trouble, context.now))
      continue;
    DK_ASSIGN(auto advice, adviser.advise(*job, kind.trouble));
    const std::uint64_t root = listed.owing_root != 0 ? listed.owing_root : advice.owing_root;
    if (root != 0) DK_TRY(follow_owed_advice(view, root, context.now, groups, &advice));
    write_job_entry(json, *job, kind, advice, listed.owing_root != 0);
  }
  return {};
}

Result<void> write_owed_summary(JsonWriter& json, OwedView& view, const TroubledJobs& jobs,
                                const std::vector<OwedGroup>& groups, Instant now) {
  if (jobs.is_loading) return {};
  json.key("owed").begin_object().field("times", jobs.owed_times).field("jobs", jobs.owing.size());
  json.field_if_set("has_hidden_root", jobs.has_hidden_root);
  json.field("other_jobs", jobs.others).key("groups").begin_array();
  std::uint64_t shown = 0;
  for (const OwedGroup& group : groups) {
    DK_TRY(write_owed_group(json, view, group, now));
    shown += group.times;
  }
  json.end().field_if_set("is_partial", shown < jobs.owed_times).end();
  return {};
}

std::string headline_about_jobs(const TroubledJobs& jobs) {
  const bool are_all_failing =
      jobs.total == jobs.counts.at(static_cast<std::size_t>(Trouble::Failing));
  std::string others = std::to_string(jobs.others);
  if (jobs.others == 1) others += are_all_failing ? " job is failing" : " job needs attention";
  if (jobs.others > 1) others += are_all_failing ? " jobs are failing" : " jobs need attention";
  if (jobs.total == 0)
    return jobs.has_hidden_root ? "Steps of yours owe work, as `dkron owed` explains" : "";
  if (jobs.owed_times == 0) return others;
  return std::to_string(jobs.owed_times) +
         (jobs.owed_times == 1 ? " scheduled time is owed" : " scheduled times are owed") +
         (jobs.others == 0 ? "" : "; " + others);
}

std::string attention_headline(const cluster::Findings& findings, const TroubledJobs& jobs) {
  std::string about_jobs = headline_about_jobs(jobs);
  if (findings.empty() || !ranks_above_jobs(findings.front())) {
    if (jobs.is_loading) return "Jobs are still loading";
    if (!about_jobs.empty()) return about_jobs;
    return jobs.is_behind ? "This server is behind the leader" : "No jobs need attention";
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
    text += about_jobs.empty() ? ", and the cluster is degraded" : ", the cluster is degraded";
  }
  return about_jobs.empty() ? text : text + ", and " + about_jobs;
}

}  // namespace

Result<std::string> attention_json(const Services& services, const Exchange& exchange,
                                   cluster::Findings findings, const cluster::Findings& advice) {
  add_findings(&findings, advice);
  const Instant now = services.clock.wall();
  const auth::Principal& caller = exchange.grant().principal();
  DK_ASSIGN(const auto limit, read_limit(exchange, kDefaultTroubledJobs, kTroubledJobsLimit));
  const auto reader = services.store.snapshot();
  DK_TRY(select_findings(*reader, exchange.grant(), now, &findings));
  DK_ASSIGN(const auto outages, OutageLog::read(*reader, now));
  OwedView view(*reader, caller, outages);
  DK_ASSIGN(const auto jobs, find_troubled_jobs(services, exchange, view, limit, now));
  DK_ASSIGN(auto groups, group_owed_work(view, jobs.owing, !jobs.is_filtered, now));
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
  DK_TRY(write_job_entries(json, {*reader, caller, outages, now, leader}, view, jobs, groups));
  add_ranked(false);
  json.end().key("counts").begin_object();
  if (!jobs.is_loading) {
    json.field("any", jobs.total).field("held", jobs.held);
    for (std::size_t kind = 0; kind < kTroubleKinds.size(); ++kind)
      json.field(kTroubleKinds.at(kind).code, jobs.counts.at(kind));
  }
  json.end();
  groups.resize(std::min(groups.size(), limit));
  DK_TRY(write_owed_summary(json, view, jobs, groups, now));
  if (!outages.all().empty()) json.field("last_outage", RawJson{outages.all().back().to_json()});
  return json.take();
}

}  // namespace dkron::api
