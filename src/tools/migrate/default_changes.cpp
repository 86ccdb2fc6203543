#include "tools/migrate/default_changes.h"

#include <utility>

#include "domain/model/jobs/job_defaults.h"
#include "domain/model/news.h"
#include "extensions/executor/config_text.h"
#include "extensions/executor/dropped.h"
#include "lib/base/text/go_text.h"

namespace dkron::migrate {
namespace {

using enum Effect;
using DefaultChanges = std::vector<DefaultChange>;

// The job as it is, and as it will be.
struct JobPair {
  model::Job before;
  model::Job after;

  std::string_view setting(std::string_view key) const {
    return before.executor_config ? executor::find_value(*before.executor_config, key) : "";
  }
};

bool differs_when_clocks_change(const JobPair& job, const TimeZone& server_zone, Instant now) {
  const auto before = model::parse_schedule(job.before, server_zone);
  const auto after = model::parse_schedule(job.after, server_zone);
  if (job.before.is_child() || !before || !after || !before->has_fixed_hours()) return false;
  // A date falls on each day of the week within eleven years.
  for (Instant change = now;
       before->zone().next_transition(change, &change) && change < now + hours(11 * 366 * 24);) {
    const Instant start = change + before->delay() - nanoseconds(1);
    if (before->next_after(start) != after->next_after(start)) return true;
  }
  return false;
}

void add_timing_changes(const JobPair& job, const TimeZone& server_zone, Instant now,
                        DefaultChanges* changes) {
  if (differs_when_clocks_change(job, server_zone, now)) {
    changes->push_back({Changes, "it runs exactly once on the nights when the clocks change",
                        "to lose one night and repeat another, set dst_policy to reference"});
  }
  if (job.after.missed().window != job.before.missed().window) {
    changes->push_back({ChangesAll,
                        "after an outage, it runs late by up to half the time between its runs",
                        "if it must not run late, set a window in missed_runs"});
  }
  if (job.before.node_window() == Duration(0) && job.after.node_window() > Duration(0)) {
    changes->push_back({ChangesAll, "a run waits for a node within its missed-run window",
                        "to fail at once, set on_no_node to fail"});
  }
  if (model::wants(job.after, model::News::Missed) != model::wants(job.before, model::News::Missed))
    changes->push_back({ChangesAll, "it also notifies of missed runs", "otherwise, set notify_on"});
  if (model::must_each_succeed(job.after) != model::must_each_succeed(job.before)) {
    changes->push_back({Changes, "each failed or missed time stays owed until it is done",
                        "if a later success makes up for it, set must_succeed to latest"});
  }
  if (job.before.has_calendars()) {
    changes->push_back({MayChange, "it needs attention from 30 days before a calendar runs out",
                        "add days to the calendar, or declare it complete"});
  }
}

void add_http_changes(const JobPair& job, DefaultChanges* changes) {
  if (model::accepts_any_http_status(job.before)) {
    changes->push_back({Changes, "a status outside 2xx fails the run",
                        "to accept every status, set expectCode to 100-599"});
  }
  if (job.setting("method") != "GET" && job.setting("method") != "HEAD") {
    changes->push_back({MayChange, "a redirect that would change the method fails the run",
                        "correct the url, or add that status to expectCode"});
  }
  if (!job.setting("tlsRootCAsFile").empty() || !job.setting("tlsCertificateFile").empty()) {
    changes->push_back({MayChange, "a run fails on a node that cannot read its TLS files",
                        "install the files on its nodes, or remove those settings"});
  }
}

void add_executor_changes(const JobPair& job, DefaultChanges* changes) {
  const std::string& executor = job.before.executor;
  if (executor == "http") add_http_changes(job, changes);
  if (executor == "rabbitmq" && job.setting("message.delivery_mode").empty()) {
    changes->push_back({Changes, "its messages are persistent",
                        "for transient ones, set message.delivery_mode to 1"});
  }
  if (job.after.executor_config != job.before.executor_config) {
    changes->push_back({Written, "it gets pipefail: false, so only the end of its pipe counts",
                        "to notice every failure, set pipefail to true"});
  }
  const bool sets_path =
      job.setting("env").contains("PATH") || job.before.secrets.env.contains("PATH");
  if (executor == "shell" && sets_path && !go::parse_bool(job.setting("shell")).value_or(false)) {
    changes->push_back({MayChange, "its program is first looked up in the PATH of its env",
                        "to keep the node's program, write its full path"});
  }
}

void add_run_changes(const model::Job& job, DefaultChanges* changes) {
  const bool is_exclusive = job.concurrency == "forbid" || job.concurrency == "queue";
  if (is_exclusive && job.retries > 0 && job.retry_on.empty()) {
    changes->push_back({Changes, "a lost attempt is owed instead of retried",
                        "to retry it, set retry_on to 1-255, timeout and lost"});
  }
  if (is_exclusive || job.concurrency == "replace") {
    changes->push_back({Changes, "a manual run follows its concurrency policy",
                        "to overlap it, send respect_concurrency=false"});
  }
  if (job.concurrency == "forbid" && !job.concurrency_key.empty()) {
    changes->push_back({Changes, "a time waits for another job with its key, or is owed",
                        "give it a missed-run window that covers the other job"});
  }
  if (job.concurrency == "allow" || job.concurrency.empty()) {
    changes->push_back(
        {ChangesAll, "it needs attention while a run hangs", "set max_run_time or a timeout"});
  }
  if (job.ephemeral || job.delete_after > Duration(0)) {
    changes->push_back({Changes, "it is not deleted while it owes work, nor repeated afterwards",
                        "dismiss what you give up"});
  }
  if (!job.dependent_jobs.empty()) {
    changes->push_back({ChangesAll, "a backfill must say whether it includes the steps",
                        "add --include-dependents or --job-only"});
  }
  if (job.is_child() && model::names_scheduled_time(job)) {
    changes->push_back({Changes, "DKRON_SCHEDULED_AT is always the time of its pipeline run",
                        "remove what the command does for an empty value"});
  }
  if (job.disabled && job.disabled_reason.empty()) {
    changes->push_back({ChangesAll, "job apply keeps it disabled if its file omits disabled",
                        "to enable it, write disabled: false"});
  }
}

}  // namespace

std::vector<DefaultChange> find_default_changes(const model::Job& job, const TimeZone& server_zone,
                                                Instant now) {
  JobPair pair{job, job};
  pair.before.has_former_defaults = true;
  model::settle_defaults({.timezone = "Local"}, nullptr, model::JobOrigin::CarriedOver,
                         &pair.after);
  DefaultChanges changes;
  if (pair.after.nodes != job.nodes) {
    changes.push_back({Written, "it gets nodes: all, so it keeps running on every node",
                       "to run it on one, set nodes to 1"});
  }
  add_executor_changes(pair, &changes);
  add_run_changes(job, &changes);
  // Here, "Local" would be the zone of this machine.
  const bool gets_zone = !std::exchange(pair.after.cluster_timezone, "").empty();
  add_timing_changes(pair, server_zone, now, &changes);
  if (gets_zone) {
    changes.push_back({Written, "it keeps the time zone of the leader, also after a failover",
                       "for another zone, set timezone"});
  }
  return changes;
}

std::vector<DefaultChange> find_drop_changes(const model::Job& job,
                                             const executor::Registry& executors) {
  DefaultChanges changes;
  for (const executor::Dropped& dropped : executor::find_dropped(executors, job)) {
    changes.push_back(
        dropped.is_command
            ? DefaultChange{Fails, "each run fails before it starts: " + dropped.text,
                            "set shell to true, or delete the rest of the command"}
            : DefaultChange{Changes, "it runs as before, but needs attention: " + dropped.text,
                            "correct " + dropped.setting.substr(0, model::kNameLimitBytes)});
  }
  return changes;
}

}  // namespace dkron::migrate
