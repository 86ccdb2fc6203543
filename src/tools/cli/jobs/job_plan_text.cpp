// The parts of `dkron job status` that put a job's definition into words.
#include <fmt/format.h>

#include <boost/json.hpp>

#include "domain/model/credentials/masked_text.h"
#include "domain/model/unicode.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "tools/cli/jobs/job_description.h"
#include "tools/cli/time_text.h"
#include "tools/jobfile/canonical.h"

namespace dkron::cli {
namespace {

constexpr std::size_t kShownSettingBytes = 400;
constexpr std::size_t kShownNamesLimit = 12;
constexpr Duration kDefaultNeedsWait = hours(1);

// The settings that say what a job does. The values of all others may be credentials.
constexpr std::pair<std::string_view, std::string_view> kShownSettings[] = {
    {"image", "Image:"},           {"taskdefName", "Task:"}, {"command", "Command:"},
    {"brokerAddress", "Brokers:"}, {"url", "URL:"},          {"method", "Method:"},
    {"project", "Project:"},       {"topic", "Topic:"},      {"subject", "Subject:"},
    {"queue.name", "Queue:"},      {"cwd", "Directory:"},    {"su", "User:"},
    {"expectCode", "Expects:"},    {"timeout", "Timeout:"}};

std::string period_text(Duration period) {
  return jobfile::short_duration(format_duration(period));
}

std::string some_names(std::vector<std::string> names, std::string_view separator = ", ") {
  const std::size_t more = names.size() - std::min(names.size(), kShownNamesLimit);
  names.resize(names.size() - more);
  return joined(names, separator) + (more == 0 ? "" : fmt::format(" and {} more", more));
}

std::string shown_setting(std::string_view name, const std::string& value) {
  const bool is_address = name == "url" || name == "brokerAddress";
  std::string text =
      is_address ? model::mask_address(value, "***") : model::mask_text(value, "***");
  if (text.size() <= kShownSettingBytes) return text;
  return std::string(
             model::whole_characters(std::string_view(text).substr(0, kShownSettingBytes))) +
         " ...";
}

std::string retries_text(const model::Job& job) {
  if (job.retries == 0) return "none";
  return std::to_string(job.retries) +
         (job.retry_on.empty() ? "" : ", on " + joined(job.retry_on)) +
         (job.retry_node == "other" ? ", on another node if possible" : "");
}

std::string overlap_text(const model::Job& job) {
  std::string text = job.concurrency == "forbid"    ? "forbid: skips a run that would overlap"
                     : job.concurrency == "queue"   ? "queue: waits for the earlier run"
                     : job.concurrency == "replace" ? "replace: cancels the earlier run"
                                                    : "allow: runs may overlap";
  if (job.concurrency_scope == "node") text += ", on each node";
  if (!job.concurrency_key.empty()) text += "; shares the key " + job.concurrency_key;
  return text;
}

std::string parents_text(const model::Job& job) {
  const std::string condition = job.on_parent == "failure"   ? "on failure"
                                : job.on_parent == "always"  ? "on success or failure"
                                : job.on_parent == "finally" ? "always, to clean up"
                                                             : "on success";
  return some_names(job.all_parents(), job.parents_needed == "any" ? " or " : " and ") + ", " +
         condition;
}

std::string missed_text(const model::MissedRuns& missed) {
  if (missed.policy == model::MissedPolicy::Skip) return "skips the time";
  return fmt::format("runs {}, up to {} late",
                     missed.policy == model::MissedPolicy::All ? "each time" : "the latest time",
                     period_text(missed.window));
}

void describe_calendars(const model::Job& job, Description* description) {
  if (!job.has_calendars()) return;
  description->add("Only on:", joined(job.only_on, " or "));
  description->add("Not on:", joined(job.not_on));
  description->add("If closed:", job.moves_closed_times()
                                     ? "moves the time to the " + job.on_closed + " open day"
                                     : "skips the time");
}

void describe_needs(const model::Job& job, Description* description) {
  const Duration usual_wait = job.max_wait > Duration(0) ? job.max_wait : kDefaultNeedsWait;
  for (const model::Need& need : job.needs) {
    description->add(
        &need == &job.needs.front() ? "Needs:" : "",
        fmt::format("a success of {} within {}; waits up to {}", need.job, period_text(need.within),
                    period_text(need.max_wait > Duration(0) ? need.max_wait : usual_wait)));
  }
}

std::string tags_text(const model::StringMap& tags) {
  std::optional<std::uint32_t> count;
  std::vector<std::string> conditions;
  for (const auto& [key, value] : tags) {
    const auto filter = model::parse_tag_filter(value).value_or(model::TagFilter{value, {}});
    if (filter.count) count = std::min(*filter.count, count.value_or(*filter.count));
    // Every node has this tag.
    if (key != "role" || filter.value != "dkron")
      conditions.push_back(fmt::format("{}={}", key, filter.value));
  }
  const std::string nodes = !count        ? "every node"
                            : *count == 1 ? "one node"
                                          : count_text(*count, "node");
  if (conditions.empty()) return count ? "any " + nodes : nodes;
  return nodes + " with " + joined(conditions);
}

}  // namespace

void describe_work(const model::Job& job, Description* description) {
  model::StringMap config = job.executor_config.value_or(model::StringMap());
  const bool has_shell = go::parse_bool(config["shell"]).value_or(false);
  config.erase("shell");
  description->add("Executor:", job.executor + (has_shell ? ", with /bin/sh -c" : ""));
  for (const auto& [name, label] : kShownSettings) {
    const auto setting = config.extract(std::string(name));
    if (setting) description->add(label, shown_setting(name, setting.mapped()));
  }
  std::vector<std::string> others;
  for (const auto& [name, value] : config) {
    if (!value.empty()) others.push_back(name);
  }
  if (!others.empty()) description->add("Also sets:", some_names(others) + " (not shown)");
  std::vector<std::string> secrets;
  for (const auto* uses : {&job.secrets.env, &job.secrets.config}) {
    for (const auto& [use, secret] : *uses) secrets.push_back(fmt::format("{} as {}", secret, use));
  }
  description->add("Secrets:", some_names(secrets));
  if (job.max_run_time > Duration(0))
    description->add("Time limit:", period_text(job.max_run_time) + " for the whole run");
  description->add("Retries:", retries_text(job));
  description->add("Concurrency:", overlap_text(job));
}

void describe_timing(const model::Job& job, Description* description) {
  if (job.is_child()) {
    description->add("Runs after:", parents_text(job));
  } else {
    description->add("Schedule:", model::schedule_text(job) +
                                      (job.timezone.empty() ? "" : " (" + job.timezone + ")"));
    if (job.jitter > Duration(0)) description->add("Jitter:", "up to " + period_text(job.jitter));
    describe_calendars(job, description);
    describe_needs(job, description);
    if (job.schedule != "@manually") description->add("If missed:", missed_text(job.missed()));
  }
  if (!job.starts_at.is_zero()) description->add("Starts:", readable_time(job.starts_at));
  if (!job.expires_at.is_zero()) description->add("Expires:", readable_time(job.expires_at));
  if (job.delete_after > Duration(0))
    description->add("Delete after:", period_text(job.delete_after));
  if (job.max_active_runs > 0)
    description->add("At most:", count_text(job.max_active_runs, "unfinished pipeline run"));
  description->add("Followed by:", some_names(job.dependent_jobs));
  description->add("Needed by:", some_names(job.needed_by));
  description->add("Finish by:", job.finish_by);
}

void describe_nodes(const model::Job& job, Description* description) {
  std::optional<model::StringMap> copy;
  description->add("Runs on:",
                   tags_text(model::counted_tags(job, &copy).value_or(model::StringMap())));
  description->add("Prefers:",
                   joined(job.prefer_tags.value_or(model::StringMap()), ", ",
                          [](const auto& tag) { return tag.first + "=" + tag.second; }));
  description->add("Placement:", job.placement);
}

}  // namespace dkron::cli
