#include "tools/migrate/check.h"

#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "domain/model/imported_history.h"
#include "lib/base/text/go_text.h"
#include "lib/base/try.h"
#include "tools/migrate/default_changes.h"
#include "tools/migrate/marks.h"

namespace dkron::migrate {
namespace {

Result<Finding> check_job(const model::Job& job, const std::set<std::string>& executors,
                          RestCluster& target) {
  auto verdict = target.validate(job);
  if (!verdict) return fail(verdict.error());
  if (!verdict->error.empty()) return Finding{job.name, false, {with_advice(verdict->error)}};
  for (const auto* names : {&job.only_on, &job.not_on}) {
    if (names->empty()) continue;
    DK_ASSIGN(const auto calendars, target.calendars());
    for (const std::string& name : *names) {
      if (!calendars.contains(name))
        return Finding{job.name, false, {"calendar " + name + " not found; create it here first"}};
    }
  }
  Finding finding{job.name, verdict->runs, std::move(verdict->warnings)};
  if (finding.runs && !executors.contains(job.executor)) {
    finding.notes.push_back("the server does not list the executor " + job.executor +
                            ", so the job depends on other nodes that have it");
  }
  if (!finding.runs && !job.executor.empty() && !executors.contains(job.executor))
    finding.notes.push_back("if it is a plugin, install dkron-executor-" + job.executor +
                            " on the nodes");
  for (std::string& note : differences(job, target.now())) finding.notes.push_back(std::move(note));
  return finding;
}

void add_schedule_differences(const model::Job& job, Instant now, std::vector<std::string>* notes) {
  const auto schedule = model::parse_schedule(job, TimeZone::utc());
  if (!schedule || job.is_child()) return;
  const bool is_descriptor =
      job.schedule.starts_with('@') && schedule->kind() == cron::Schedule::Kind::Fields;
  if (is_descriptor && !job.timezone.empty() && job.schedule != "@minutely") {
    notes->push_back("Dkron 4 ignores the time zone for " + job.schedule + "; here it runs in " +
                     job.timezone + ", which can be another hour. Clear timezone to keep the hour");
  }
  if (job.schedule.contains("~/")) {
    notes->emplace_back(
        "~/N starts below N here, so the job can run more often; write the number to keep it");
  }
  const bool is_overdue = !job.disabled && !job.next.is_zero() && job.next < now - minutes(1);
  if (schedule->kind() == cron::Schedule::Kind::Every && is_overdue) {
    const Duration interval = schedule->interval();
    notes->push_back("its run of " + format_rfc3339(job.next) +
                     " is overdue on the source and is not made up for; the next one here is at " +
                     format_rfc3339(model::newest_in_phase(job.next, interval, now) + interval));
  }
}

std::string setting_of(const model::Job& job, const std::string& key) {
  return job.executor_config && job.executor_config->contains(key) ? job.executor_config->at(key)
                                                                   : std::string();
}

}  // namespace

std::vector<std::string> differences(const model::Job& job, Instant now) {
  std::vector<std::string> notes;
  add_schedule_differences(job, now, &notes);
  if (job.retries > 0 && (job.ephemeral || !job.dependent_jobs.empty())) {
    notes.emplace_back(job.ephemeral ? "a success on a retry deletes the job here"
                                     : "a success on a retry starts its dependent jobs here");
  }
  if (job.executor == "http") {
    const std::string timeout = setting_of(job, "timeout");
    if (timeout != "0" && parse_duration(timeout))
      notes.push_back("Dkron 4 ignores the timeout " + timeout + "; here it applies");
    if (setting_of(job, "expectCode").find('|') != std::string::npos)
      notes.emplace_back("Dkron 4 accepts only the last code of expectCode; here all count");
  }
  if (job.executor == "docker") {
    notes.emplace_back("its nodes need a working container engine, which is not checked");
    if (go::parse_bool(setting_of(job, "privileged")).value_or(false))
      notes.emplace_back("those nodes must also set docker-allow-privileged");
  }
  if (job.executor == "ecs")
    notes.emplace_back(
        "the nodes need AWS credentials that also allow ecs:StopTask and ecs:ListTasks, which is "
        "not checked");
  // The manual lists what applies to nearly every job.
  for (const DefaultChange& one : find_default_changes(job, TimeZone::utc(), now)) {
    if (one.effect == Effect::Changes || one.effect == Effect::MayChange)
      notes.push_back(one.change + "; " + one.step);
  }
  if (job.processors.size() > 1)
    notes.emplace_back("each processor gets the unchanged output here, in a defined order");
  return notes;
}

std::string with_advice(const std::string& error) {
  static constexpr std::pair<std::string_view, std::string_view> kAdvice[] = {
      {"name is too long", "save the job under a shorter name"},
      {"improper cardinality", "write the tag as VALUE or VALUE:COUNT, such as web:1"},
      {"expires_at is before starts_at", "the job can never run; clear one of the two fields"},
      {"field selects nothing", "give that field a value, or use @manually"},
      {"larger than 256 KiB", "move the large setting to a file on the nodes"},
      {"parent job cycle", "clear parent_job in one of these jobs"},
      {"parent job not found", "fix its parent first; in a cycle, clear parent_job in one job"},
      {"job timeout value", "set executor_config.timeout to a positive duration, or remove it"},
      {"unknown time zone", "install the zone on these servers, or name another one"}};
  for (const auto& [cause, advice] : kAdvice) {
    if (error.contains(cause)) return error + " (hint: " + std::string(advice) + ")";
  }
  return error;
}

bool may_move(const Tree& tree, const std::vector<Finding>& findings) {
  std::set<std::string> idle;  // Disabled jobs and their descendants.
  for (std::size_t i = 0; i < tree.size(); ++i) {
    if (tree[i].disabled || idle.contains(tree[i].parent_job)) {
      idle.insert(tree[i].name);
    } else if (!findings[i].runs) {
      return false;
    }
  }
  return true;
}

Result<void> check_distinct(RestCluster& source, RestCluster& target) {
  const auto there = source.leader_identity();
  const auto here = target.leader_identity();
  // A token may not allow the request.
  if (!there || !here || *there != *here) return {};
  return invalid("the source is this cluster; set --api-addr to the new cluster");
}

Result<std::vector<std::vector<Finding>>> check_trees(const Forest& forest, RestCluster& target) {
  const auto executors = target.executors();
  if (!executors) return fail(executors.error());
  std::vector<std::vector<Finding>> all;
  for (const Tree& tree : forest.trees) {
    // The source's own lists can hold names that are not jobs.
    std::map<std::string, std::vector<std::string>> children;
    for (const model::Job& job : tree) children[job.parent_job].push_back(job.name);
    std::set<std::string> failing;
    std::vector<Finding>& findings = all.emplace_back();
    for (const model::Job& listed : tree) {
      model::Job job = unmarked(listed);
      job.dependent_jobs = children[job.name];
      auto finding = check_job(job, *executors, target);
      if (!finding) return fail(finding.error());
      if (const auto notes = forest.notes.find(job.name); notes != forest.notes.end())
        finding->notes.insert(finding->notes.end(), notes->second.begin(), notes->second.end());
      if (failing.contains(job.parent_job)) {
        finding->runs = false;
        finding->notes.push_back("its parent " + job.parent_job + " will not run");
      }
      if (!finding->runs) failing.insert(job.name);
      findings.push_back(std::move(*finding));
    }
  }
  return all;
}

}  // namespace dkron::migrate
