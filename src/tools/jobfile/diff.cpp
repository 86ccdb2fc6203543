#include "tools/jobfile/diff.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string_view>

#include "domain/model/jobs/next_runs.h"
#include "domain/model/news.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/saved_text.h"
#include "tools/jobfile/canonical.h"
#include "tools/jobfile/destinations.h"
#include "tools/jobfile/tree.h"

namespace dkron::jobfile {
namespace {

constexpr std::size_t kRunsShown = 3;
constexpr std::size_t kDatesShown = 10;

// Values as JSON, by paths such as "executor_config.command".
struct FlatJob {
  std::vector<std::string> paths;
  std::map<std::string, std::string> values;
};

void flatten(const codec::Node& map, const std::string& prefix, FlatJob* flat) {
  for (const codec::Node& field : map.children) {
    const std::string path = prefix + field.key;
    if (field.kind == codec::ValueKind::Map && !field.children.empty()) {
      flatten(field, path + '.', flat);
    } else if (path != "name" && path != "kind") {
      flat->paths.push_back(path);
      flat->values[path] = to_compact_json(field);
    }
  }
}

bool is_secret_setting(const std::optional<model::Job>& job, std::string_view key,
                       const executor::Registry& executors) {
  const executor::Descriptor* descriptor = job ? executors.find(job->executor) : nullptr;
  return descriptor != nullptr &&
         std::ranges::any_of(descriptor->settings, [key](const executor::Setting& setting) {
           return setting.is_secret && setting.name == key;
         });
}

bool mentions_credentials(std::string_view text) {
  static constexpr std::string_view kWords[] = {"password", "token",   "secret",       "apikey",
                                                "api_key",  "api-key", "authorization"};
  const std::string lower = ascii_lower(text);
  return std::ranges::any_of(
      kWords, [&lower](std::string_view word) { return lower.find(word) != lower.npos; });
}

bool has_url_with_user(std::string_view text) {
  for (std::size_t at = text.find("://"); at != text.npos; at = text.find("://", at + 3)) {
    const std::size_t end = text.find_first_of("@/ \"", at + 3);
    if (end != text.npos && text[end] == '@') return true;
  }
  return false;
}

// Plugins and processors do not declare which of their settings are secret, so names count too.
bool holds_credentials(const JobStep& step, std::string_view path, std::string_view value,
                       const executor::Registry& executors) {
  const std::string_view key = path.substr(path.find('.') + 1);
  if (has_url_with_user(value)) return true;
  if (path.starts_with("metadata.")) return key == model::kWebhookKey;
  if (path.starts_with("processors.")) return mentions_credentials(key) || key.ends_with("url");
  if (!path.starts_with("executor_config.")) return false;
  const bool has_pairs = key == "env" || key == "headers" || key == "url";
  return mentions_credentials(has_pairs ? value : key) ||
         is_secret_setting(step.before, key, executors) ||
         is_secret_setting(step.after, key, executors);
}

template <class IsHidden>
std::string describe_changes(const codec::Node& old_map, const codec::Node& new_map,
                             IsHidden is_hidden) {
  FlatJob before;
  FlatJob after;
  flatten(old_map, "", &before);
  flatten(new_map, "", &after);
  std::string text;
  const auto add = [&](char sign, const std::string& path, const std::string& value) {
    text += fmt::format("  {} {}: {}\n", sign, escape_control_characters(path),
                        is_hidden(path, value) ? "(hidden)" : value);
  };
  for (const std::string& path : after.paths) {
    const auto old = before.values.find(path);
    if (old == before.values.end()) {
      add('+', path, after.values[path]);
    } else if (old->second != after.values[path]) {
      add('~', path, fmt::format("{} -> {}", old->second, after.values[path]));
    }
  }
  for (const std::string& path : before.paths) {
    if (!after.values.contains(path)) add('-', path, before.values[path]);
  }
  return text;
}

std::string describe_fields(const JobStep& step, const executor::Registry& executors) {
  return describe_changes(step.before ? canonical_job(*step.before) : codec::Node(),
                          canonical_job(*step.after), [&](const auto& path, const auto& value) {
                            return holds_credentials(step, path, value, executors);
                          });
}

std::string list_runs(const model::Job& job, const DiffContext& context) {
  if (job.disabled) return "none (disabled)";
  if (job.is_child()) return fmt::format("after {}", fmt::join(job.all_parents(), ", "));
  if (job.days == nullptr && (!job.only_on.empty() || !job.not_on.empty()))
    return "unknown (a calendar cannot be read)";
  const auto schedule = model::parse_schedule(job, context.server_zone);
  if (!schedule) return "unknown (" + schedule.error().message + ")";
  std::vector<std::string> times;
  for (const Instant run : model::next_runs(job, context.server_zone, context.now, kRunsShown))
    times.push_back(format_rfc3339(run, schedule->zone().to_civil(run).utc_offset_seconds));
  if (context.show_time != nullptr) std::ranges::transform(times, times.begin(), context.show_time);
  return times.empty() ? "none" : fmt::format("{}", fmt::join(times, "  "));
}

std::string describe_runs(const JobStep& step, const DiffContext& context) {
  if (!step.before) return "  next runs: " + list_runs(*step.after, context) + "\n";
  model::Job edited = *step.after;
  if (edited.has_same_schedule(*step.before)) edited.next = step.before->next;
  const std::string before = list_runs(*step.before, context);
  const std::string after = list_runs(edited, context);
  if (before == after) return step.action == Action::Keep ? "" : "  next runs: unchanged\n";
  return fmt::format("  next runs before: {}\n  next runs after:  {}\n", before, after);
}

std::string describe_dates(char sign, const cron::Days& days) {
  std::vector<std::string> dates = date_texts(days);
  if (dates.empty()) return "";
  const std::size_t more = dates.size() - std::min(dates.size(), kDatesShown);
  dates.resize(dates.size() - more);
  return fmt::format("  {} dates: {}{}\n", sign, fmt::join(dates, ", "),
                     more == 0 ? "" : fmt::format(" and {} more", more));
}

std::string step_heading(Action action, std::string_view noun, const std::string& name,
                         const std::string& file) {
  const std::string_view verb = action == Action::Create   ? "+ create"
                                : action == Action::Update ? "~ update"
                                : action == Action::Delete ? "- delete"
                                                           : "~ reschedule";
  return fmt::format("{} {} {}{}\n", verb, noun, name,
                     file.empty() ? "" : " (" + escape_control_characters(file) + ")");
}

}  // namespace

std::string describe_step(const PoolStep& step) {
  if (step.action == Action::Keep) return "";
  return step_heading(step.action, "pool", step.name, step.file) +
         describe_changes(step.before ? canonical_pool(*step.before) : codec::Node(),
                          canonical_pool(step.after),
                          [](const auto&, const auto&) { return false; });
}

std::string describe_step(const DestinationStep& step) {
  if (step.action == Action::Keep) return "";
  std::string text =
      step_heading(step.action, "destination", step.name, step.file) +
      describe_changes(step.before ? canonical_destination(*step.before) : codec::Node(),
                       canonical_destination(step.after.row),
                       [](const auto&, const auto&) { return false; });
  if (step.after.address) text += fmt::format("  {} address: (hidden)\n", step.before ? '~' : '+');
  return text;
}

std::string describe_step(const CalendarStep& step) {
  if (step.action == Action::Keep) return "";
  std::string dates = describe_dates('+', step.added) + describe_dates('-', step.removed);
  if (step.was_complete != step.after.is_complete)
    dates += step.was_complete ? "  - complete: true\n" : "  + complete: true\n";
  return step_heading(step.action, "calendar", step.name, step.file) +
         (dates.empty() && step.action == Action::Update ? "  ~ recurrence\n" : dates);
}

std::string describe_step(const JobStep& step, const DiffContext& context) {
  std::string heading = step_heading(step.action, "job", step.name, step.file);
  if (step.action == Action::Delete) return heading;
  if (step.action != Action::Keep)
    return heading + describe_fields(step, context.executors) + describe_runs(step, context);
  // A changed calendar moves the runs of a job that is itself unchanged.
  const std::string runs = step.after->days == nullptr ? "" : describe_runs(step, context);
  return runs.empty() ? "" : heading + runs;
}

std::string describe_plan(const Plan& plan, const DiffContext& context) {
  std::string text;
  for (const PoolStep& step : plan.pools) text += describe_step(step);
  for (const DestinationStep& step : plan.destinations) text += describe_step(step);
  for (const CalendarStep& step : plan.calendars) text += describe_step(step);
  for (const JobStep& step : plan.jobs) text += describe_step(step, context);
  return text;
}

}  // namespace dkron::jobfile
