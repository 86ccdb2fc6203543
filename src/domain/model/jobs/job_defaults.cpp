#include "domain/model/jobs/job_defaults.h"

#include "domain/model/jobs/next_runs.h"
#include "domain/model/jobs/shell_pipes.h"
#include "lib/base/text/go_text.h"

namespace dkron::model {
namespace {

std::string_view executor_setting(const Job& job, const std::string& key) {
  if (!job.executor_config) return {};
  const auto found = job.executor_config->find(key);
  return found == job.executor_config->end() ? std::string_view() : found->second;
}

bool omits_nodes(const Job& job) {
  return job.nodes.empty() && !count_in_tags(job);
}

// A command that comes from a secret may have a pipe too.
bool omits_pipefail(const Job& job) {
  return job.executor == "shell" && executor_setting(job, "pipefail").empty() &&
         (has_pipe(executor_setting(job, "command")) || job.secrets.config.contains("command")) &&
         go::parse_bool(executor_setting(job, "shell")).value_or(false);
}

bool uses_local_times(const Job& job) {
  // The days of a calendar begin at local midnight, also for an interval.
  if (!job.finish_by.empty() || job.has_calendars()) return !job.is_child();
  return !job.is_child() && job.schedule != "@manually" && !job.schedule.starts_with("@every ") &&
         !is_one_time_schedule(job.schedule);
}

}  // namespace

MissedRuns Job::missed() const {
  if (missed_runs) return *missed_runs;
  return {.window = default_window != Duration(0) ? default_window : default_missed_window(*this)};
}

Duration Job::node_window() const {
  const MissedRuns limits = missed();
  const bool waits =
      on_no_node.empty() && !has_former_defaults
          ? waits_for_node_by_default(is_child(), schedule, limits.policy == MissedPolicy::Skip)
          : on_no_node == "wait";
  return waits ? std::min(limits.window, kWaitForNodeLimit) : Duration(0);
}

std::string_view dst_policy_of(const Job& job) {
  if (!job.dst_policy.empty()) return job.dst_policy;
  return job.has_former_defaults ? "reference" : "run_once_after_gap";
}

bool names_scheduled_time(const Job& job) {
  return job.executor_config && any_names_scheduled_time(*job.executor_config);
}

bool must_each_succeed(const Job& job) {
  if (!job.must_succeed.empty()) return job.must_succeed == "each";
  return job.missed().policy == MissedPolicy::All ||
         (!job.has_former_defaults && recurs(job.is_child(), job.schedule) &&
          names_scheduled_time(job));
}

void keep_omitted_settings(const Job& stored, Job* job) {
  // The first tags of a job replace a count that it may have got by default.
  const bool may_be_default = !has_tags(stored) && (stored.nodes == "1" || stored.nodes == "all");
  if (omits_nodes(*job) && !(may_be_default && has_tags(*job))) job->nodes = stored.nodes;
  const std::string_view pipefail = executor_setting(stored, "pipefail");
  if (!pipefail.empty() && omits_pipefail(*job)) (*job->executor_config)["pipefail"] = pipefail;
  if (!stored.cluster_timezone.empty()) job->cluster_timezone = stored.cluster_timezone;
}

void settle_defaults(const ClusterDefaults& cluster, const Job* stored, JobOrigin origin,
                     Job* job) {
  job->has_former_defaults = cluster.are_former;
  job->default_window = job->missed_runs ? Duration(0) : default_missed_window(*job);
  job->disabled_by_file &= job->disabled && !cluster.are_former;
  if (cluster.are_former || origin == JobOrigin::Request) job->cluster_timezone.clear();
  if (cluster.are_former) return;
  if (stored != nullptr && stored->has_former_defaults) {
    Job adopted = *stored;
    settle_defaults(cluster, nullptr, JobOrigin::CarriedOver, &adopted);
    keep_omitted_settings(adopted, job);
  } else if (stored != nullptr) {
    keep_omitted_settings(*stored, job);
  }
  const bool is_new = origin == JobOrigin::Request;
  if (job->nodes.empty() && !has_tags(*job)) job->nodes = is_new ? "1" : "all";
  if (omits_pipefail(*job)) (*job->executor_config)["pipefail"] = is_new ? "true" : "false";
  if (!job->timezone.empty() || !uses_local_times(*job)) {
    job->cluster_timezone.clear();
  } else if (job->cluster_timezone.empty()) {
    job->cluster_timezone = cluster.timezone;
  }
}

void spell_out_defaults(Job* job) {
  settle_defaults({}, nullptr, JobOrigin::Request, job);
  std::optional<StringMap> copy;
  job->tags = counted_tags(*job, &copy);
  job->nodes.clear();
  if (uses_local_times(*job)) job->dst_policy = std::string(dst_policy_of(*job));
  if (job->missed().window != MissedRuns::kDefaultWindow) job->missed_runs = job->missed();
  if (job->node_window() > Duration(0)) job->on_no_node = "wait";
  if (must_each_succeed(*job)) job->must_succeed = "each";
  if (job->notify_on.empty()) job->notify_on = {"success", "failure", "missed"};
  if (!job->executor_config) return;
  job->executor_config->erase("pipefail");
  if (accepts_any_http_status(*job)) (*job->executor_config)["expectCode"] = "2xx";
}

}  // namespace dkron::model
