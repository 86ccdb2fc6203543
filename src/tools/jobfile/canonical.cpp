#include "tools/jobfile/canonical.h"

#include <algorithm>
#include <utility>

#include "core/state/pools/pool_fields.h"
#include "core/state/pools/pools.h"
#include "domain/model/calendars/dates.h"
#include "domain/model/jobs/job_fields.h"
#include "domain/model/jobs/job_json.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/text/saved_text.h"
#include "tools/jobfile/tree.h"

namespace dkron::jobfile {
namespace {

// These come first. The others follow in the order of the REST API.
constexpr std::string_view kLeadingFields[] = {
    "name",       "displayname", "description", "schedule",  "schedules",      "timezone",
    "dst_policy", "only_on",     "not_on",      "on_closed", "parent_job",     "parents",
    "disabled",   "tags",        "nodes",       "executor",  "executor_config"};
constexpr std::string_view kNestedDurations[] = {"window", "delay", "max_delay", "within"};

void shorten_durations(codec::Node* map) {
  for (codec::Node& field : map->children) {
    if (field.key == "retry" || field.key == "missed_runs") shorten_durations(&field);
    if (field.key == "needs") {
      for (codec::Node& need : field.children) shorten_durations(&need);
    }
    const model::JobField* row = model::find_job_field(field.key);
    if (row != nullptr ? row->type == model::FieldType::Interval
                       : std::ranges::count(kNestedDurations, field.key) > 0)
      field.text = short_duration(field.text);
  }
}

bool has_default_value(const codec::Node& field) {
  const model::JobField* row = model::find_job_field(field.key);
  if (row != nullptr && !field.text.empty() && field.text == row->default_text) return true;
  if (field.kind == codec::ValueKind::String) return field.text.empty();
  return field.children.empty() &&
         (field.text.empty() || field.text == "false" || field.text == "0");
}

codec::Node fields_with_values(const model::Job& job) {
  const std::string json = model::to_json(job);
  codec::Node map = tree_of_json(codec::JsonValue(json));
  std::erase_if(map.children, has_default_value);
  return map;
}

// Recurring events are expanded from last year on, so older days stay listed.
cron::Days days_without_events(const model::Calendar& calendar, Instant now) {
  if (!calendar.recurrence) return calendar.days;
  const auto events = model::extend_calendar({}, *calendar.recurrence, now);
  return events ? calendar.days.without(events->days) : calendar.days;
}

}  // namespace

std::string short_duration(std::string text) {
  if (text.ends_with("m0s")) text.resize(text.size() - 2);
  if (text.ends_with("h0m")) text.resize(text.size() - 2);
  return text;
}

std::string set_of(const model::Job& job) {
  return job.metadata && job.metadata->contains(kSetKey) ? job.metadata->at(kSetKey) : "";
}

void assign_set(const std::string& set, model::Job* job) {
  if (!job->metadata) job->metadata.emplace();
  if (set.empty()) {
    job->metadata->erase(kSetKey);
  } else {
    (*job->metadata)[kSetKey] = set;
  }
}

bool is_same_job(const model::Job& a, const model::Job& b) {
  return to_compact_json(canonical_job(a)) == to_compact_json(canonical_job(b));
}

codec::Node canonical_job(const model::Job& job) {
  codec::Node map = fields_with_values(job);
  std::erase_if(map.children, [](const codec::Node& field) {
    return field.key == "id" || model::find_job_field(field.key)->has(model::kComputed);
  });
  auto next = map.children.begin();
  for (const std::string_view name : kLeadingFields) {
    const auto found = std::ranges::find(next, map.children.end(), name, &codec::Node::key);
    if (found != map.children.end()) std::rotate(next++, found, found + 1);
  }
  shorten_durations(&map);
  return map;
}

std::vector<std::string> date_texts(const cron::Days& days) {
  std::vector<std::string> texts;
  for (const cron::DayRange& range : days.ranges()) {
    std::string& text = texts.emplace_back(model::date_text(range.first));
    if (range.last != range.first) text.append("..").append(model::date_text(range.last));
  }
  return texts;
}

codec::Node canonical_calendar(const std::string& name, const model::Calendar& calendar,
                               Instant now) {
  codec::Node dates{.kind = codec::ValueKind::List, .key = "dates"};
  for (std::string& text : date_texts(days_without_events(calendar, now)))
    dates.children.push_back(make_text("", std::move(text)));
  codec::Node map{.kind = codec::ValueKind::Map,
                  .children = {make_text("kind", "calendar"), make_text("name", name), dates}};
  if (calendar.is_complete)
    map.children.push_back(tree_of_json(codec::JsonValue("true"), "complete"));
  if (!calendar.recurrence) return map;
  std::string events = calendar.recurrence->events;
  std::erase(events, '\r');
  map.children.push_back({.kind = codec::ValueKind::Map,
                          .key = "recurrence",
                          .children = {make_text("timezone", calendar.recurrence->timezone),
                                       make_text("events", std::move(events))}});
  return map;
}

std::string job_request_body(const model::Job& job) {
  codec::Node map = fields_with_values(job);
  // The list can be longer than a request may be.
  std::erase_if(map.children, [](const codec::Node& f) {
    return f.key == "dependent_jobs" || f.key == "needed_by";
  });
  return to_compact_json(map);
}

std::string calendar_request_body(const model::Calendar& calendar) {
  auto json = JsonWriter::object();
  model::write_calendar_fields(json, calendar.days, calendar.recurrence, calendar.is_complete);
  return json.take();
}

std::string pool_request_body(const store::Pool& pool, const std::optional<store::Pool>& before) {
  auto json = JsonWriter::object();
  json.field("name", pool.name());
  if (before && before->max_running() != 0 && pool.max_running() == 0)
    json.field("max_running", state::kUnlimited);
  json.field_if_set("max_running", pool.max_running());
  if (before && before->max_starts_per_second() != 0 && pool.max_starts_per_second() == 0)
    json.field("max_starts_per_second", state::kUnlimited);
  if (pool.max_starts_per_second() != 0)
    json.field("max_starts_per_second", RawJson{state::start_rate_text(pool)});
  if (const Duration wait = state::max_wait_of(pool); wait != state::kDefaultMaxWait)
    json.field("max_wait", short_duration(format_duration(wait)));
  return json.take();
}

codec::Node canonical_pool(const store::Pool& pool) {
  const std::string body = pool_request_body(pool);
  codec::Node map = tree_of_json(codec::JsonValue(body));
  map.children.insert(map.children.begin(), make_text("kind", "pool"));
  return map;
}

std::string write_job_file(std::vector<FileEntry> entries, bool as_json) {
  if (as_json || entries.empty()) {
    codec::Node list{.kind = codec::ValueKind::List};
    for (FileEntry& entry : entries) list.children.push_back(std::move(entry.definition));
    return to_indented_json(list);
  }
  std::string out;
  for (const FileEntry& entry : entries) {
    out += "---\n";
    for (const std::string& comment : entry.comments)
      out.append("# ").append(escape_control_characters(comment)).append("\n");
    out += to_yaml(entry.definition);
  }
  return out;
}

}  // namespace dkron::jobfile
