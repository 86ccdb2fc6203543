// Reading jobs. Boost.JSON parses; this file decides what is accepted for each member.
#include <algorithm>
#include <boost/json.hpp>
#include <cstring>
#include <vector>

#include "base/ascii.h"
#include "base/edit_distance.h"
#include "base/go_text.h"
#include "model/job_json.h"
#include "model/json_text.h"
#include "model/unicode.h"

namespace dkron::model {
namespace {

namespace json = boost::json;

constexpr std::size_t kUnknownMembersTold = 8;
constexpr Instant kLastInstant = Instant::from_unix(Instant::kLastSeconds, 999'999'999);

// Malformed bytes become U+FFFD, since rows and answers hold valid UTF-8 only.
std::string utf8(std::string_view text) {
  return to_valid_utf8(text);
}

std::string_view kind_name(const json::value& value) {
  switch (value.kind()) {
    case json::kind::null: return "null";
    case json::kind::bool_: return "bool";
    case json::kind::string: return "string";
    case json::kind::array: return "array";
    case json::kind::object: return "object";
    default: return "number";
  }
}

tl::unexpected<Error> wrong_type(std::string_view member, std::string_view wanted,
                                 const json::value& got) {
  return invalid("Job." + std::string(member) + " must be " + std::string(wanted) + ", not " +
                 std::string(kind_name(got)));
}

Result<void> read(const json::value& value, std::string_view member, std::string* out) {
  if (value.is_null()) return {};
  if (!value.is_string()) return wrong_type(member, "a string", value);
  *out = utf8(value.get_string());
  return {};
}

Result<void> read(const json::value& value, std::string_view member, bool* out) {
  if (value.is_null()) return {};
  // Forms and templates send text. Dkron differs: the reference refuses it.
  if (value.is_string() && (value.get_string() == "true" || value.get_string() == "false")) {
    *out = value.get_string() == "true";
    return {};
  }
  if (!value.is_bool()) return wrong_type(member, "a boolean", value);
  *out = value.get_bool();
  return {};
}

template <class Integer>
Result<void> read_integer(const json::value& value, std::string_view member, std::int64_t least,
                          std::int64_t most, Integer* out) {
  if (value.is_null()) return {};
  if (!value.is_number()) return wrong_type(member, "a number", value);
  boost::system::error_code error;
  const auto number = value.to_number<std::int64_t>(error);
  if (error || value.is_double() || number < least || number > most) {
    return invalid("Job." + std::string(member) + " must be a whole number from " +
                   std::to_string(least) + " to " + std::to_string(most));
  }
  *out = static_cast<Integer>(number);
  return {};
}

Result<void> read(const json::value& value, std::string_view member, std::uint32_t* out) {
  return read_integer(value, member, 0, UINT32_MAX, out);
}
// Counters, which have 64 bits where they come from.
Result<void> read(const json::value& value, std::string_view member, std::int32_t* out) {
  std::int64_t count = 0;
  auto done = read_integer(value, member, INT64_MIN, INT64_MAX, &count);
  *out = static_cast<std::int32_t>(std::clamp<std::int64_t>(count, INT32_MIN, INT32_MAX));
  return done;
}

// RFC 3339, or with minutes only as HTML forms send it ("2006-01-02T15:04", taken as UTC). Empty
// strings mean unset. Dkron differs: the reference refuses them, and clients send them.
Result<void> read(const json::value& value, std::string_view member, Instant* out) {
  if (value.is_null()) return {};
  if (!value.is_string()) return wrong_type(member, "a time", value);
  const std::string_view text(value.get_string().data(), value.get_string().size());
  if (text.empty()) return {};
  auto parsed = text.size() == 16 ? parse_rfc3339(std::string(text) + ":00Z") : parse_rfc3339(text);
  if (!parsed) return invalid("Job." + std::string(member) + ": " + parsed.error().message);
  // An offset may carry a time out of the years that can be written.
  if (*parsed < Instant() || *parsed > kLastInstant) {
    return invalid("Job." + std::string(member) + ": year outside of range [1,9999]");
  }
  *out = *parsed;
  return {};
}

// Booleans and numbers become the text that an executor expects; objects and arrays are refused.
Result<std::string> setting_text(const json::value& value, std::string_view member) {
  switch (value.kind()) {
    case json::kind::string: return utf8(value.get_string());
    case json::kind::null: return std::string();
    case json::kind::bool_: return std::string(value.get_bool() ? "true" : "false");
    case json::kind::int64:
    case json::kind::uint64: return std::string(json::serialize(value));
    default: return wrong_type(member, "a string", value);
  }
}

Result<void> read(const json::value& value, std::string_view member, StringMap* out) {
  if (!value.is_object()) return wrong_type(member, "an object of strings", value);
  for (const auto& [key, entry] : value.get_object()) {
    auto text = setting_text(entry, std::string(member) + "." + utf8(key));
    if (!text) return fail(text.error());
    (*out)[utf8(key)] = std::move(*text);
  }
  return {};
}

Result<void> read(const json::value& value, std::string_view member,
                  std::optional<StringMap>* out) {
  if (value.is_null()) return {};
  StringMap map;
  if (auto done = read(value, member, &map); !done) return done;
  *out = std::move(map);
  return {};
}

Result<void> read_processors(const json::value& value, std::string_view member,
                             std::map<std::string, StringMap>* out) {
  if (value.is_null()) return {};
  if (!value.is_object()) return wrong_type(member, "an object", value);
  for (const auto& [key, entry] : value.get_object()) {
    StringMap& config = (*out)[utf8(key)];
    if (entry.is_null()) continue;
    const std::string path = std::string(member) + "." + utf8(key);
    if (auto done = read(entry, path, &config); !done) return done;
  }
  return {};
}

Result<void> read_missed_runs(const json::value& value, std::optional<MissedRuns>* out) {
  if (value.is_null()) return {};
  if (!value.is_object()) return wrong_type("missed_runs", "an object", value);
  MissedRuns missed;
  std::string policy = "latest";
  std::string window;
  for (const auto& [key, entry] : value.get_object()) {
    auto done = key == "policy"   ? read(entry, "missed_runs.policy", &policy)
                : key == "window" ? read(entry, "missed_runs.window", &window)
                                  : Result<void>();
    if (!done) return done;
  }
  if (policy == "skip") {
    missed.policy = MissedPolicy::Skip;
  } else if (policy == "all") {
    missed.policy = MissedPolicy::All;
  } else if (policy != "latest" && !policy.empty()) {
    return invalid("Job.missed_runs.policy must be \"skip\", \"latest\" or \"all\"");
  }
  if (!window.empty()) {
    auto parsed = parse_duration(window);
    if (!parsed) return invalid("Job.missed_runs.window: " + parsed.error().message);
    missed.window = *parsed;
  }
  *out = missed;
  return {};
}

Result<void> read_duration(const json::value& value, std::string_view member, Duration* out) {
  std::string text;
  if (auto done = read(value, member, &text); !done) return done;
  if (text.empty()) return {};
  const auto parsed = parse_duration(text);
  if (!parsed) return invalid("Job." + std::string(member) + ": " + parsed.error().message);
  *out = *parsed;
  return {};
}

// A share or factor as JSON has it; kept as whole percent.
Result<void> read_percent(const json::value& value, std::string_view member, std::uint32_t* out) {
  if (value.is_null()) return {};
  if (!value.is_number()) return wrong_type(member, "a number", value);
  const auto number = value.to_number<double>();
  if (!(number >= 0 && number <= 1000))
    return invalid("Job." + std::string(member) + " is out of range");
  *out = static_cast<std::uint32_t>(number * 100 + 0.5);
  return {};
}

Result<void> read_pauses(const json::value& value, std::optional<RetryPauses>* out) {
  if (value.is_null()) return {};
  if (!value.is_object()) return wrong_type("retry", "an object", value);
  RetryPauses& pauses = out->emplace();
  for (const auto& [key, entry] : value.get_object()) {
    auto done = key == "delay"       ? read_duration(entry, "retry.delay", &pauses.delay)
                : key == "max_delay" ? read_duration(entry, "retry.max_delay", &pauses.max_delay)
                : key == "factor"    ? read_percent(entry, "retry.factor", &pauses.factor_percent)
                : key == "jitter"    ? read_percent(entry, "retry.jitter", &pauses.jitter_percent)
                                     : Result<void>();
    if (!done) return done;
  }
  return {};
}

Result<void> read(const json::value& value, std::string_view member,
                  std::vector<std::string>* out) {
  if (value.is_null()) return {};
  if (!value.is_array()) return wrong_type(member, "an array of strings", value);
  for (const json::value& entry : value.get_array()) {
    if (auto done = read(entry, member, &out->emplace_back()); !done) return done;
  }
  return {};
}

// Of what may come as numbers too, like exit codes.
Result<void> read_settings(const json::value& value, std::string_view member,
                           std::vector<std::string>* out) {
  if (!value.is_array()) return read(value, member, out);
  for (const json::value& entry : value.get_array()) {
    auto text = setting_text(entry, member);
    if (!text) return fail(text.error());
    out->push_back(std::move(*text));
  }
  return {};
}

// An unknown member is refused: as a rule that is not kept it would do harm.
Result<void> read_declared(const json::value& value, const std::string& member,
                           DeclaredInput* input) {
  if (value.is_null()) return {};
  if (!value.is_object()) return wrong_type(member, "an object", value);
  for (const auto& [key, entry] : value.get_object()) {
    if (key == "required") {
      if (auto done = read(entry, member + ".required", &input->is_required); !done) return done;
    } else if (key == "options") {
      if (auto done = read_settings(entry, member + ".options", &input->options); !done)
        return done;
    } else if (key != "default") {
      return invalid("Job." + member + ": unknown field " + go::quote(utf8(key)) +
                     "; the valid fields are required, default and options");
    } else if (!entry.is_null()) {
      auto text = setting_text(entry, member + ".default");
      if (!text) return fail(text.error());
      input->default_value = std::move(*text);
    }
  }
  return {};
}

Result<void> read(const json::value& value, std::string_view member, DeclaredInputs* out) {
  if (value.is_null()) return {};
  if (!value.is_object()) return wrong_type(member, "an object", value);
  for (const auto& [key, entry] : value.get_object()) {
    const std::string name = utf8(key);
    auto done = read_declared(entry, std::string(member) + "." + name, &(*out)[name]);
    if (!done) return done;
  }
  return {};
}

// What a member of that (lower-case) name is read into. NotFound: a job has none.
Result<void> read_member(Job* job, Job* computed, std::string_view name, const json::value& value) {
  if (name == "name") return read(value, name, &job->name);
  if (name == "displayname") return read(value, name, &job->displayname);
  if (name == "timezone") return read(value, name, &job->timezone);
  if (name == "schedule") return read(value, name, &job->schedule);
  if (name == "owner") return read(value, name, &job->owner);
  if (name == "owner_email") return read(value, name, &job->owner_email);
  if (name == "disabled") return read(value, name, &job->disabled);
  if (name == "tags") return read(value, name, &job->tags);
  if (name == "metadata") return read(value, name, &job->metadata);
  if (name == "retries") return read(value, name, &job->retries);
  if (name == "parent_job") return read(value, name, &job->parent_job);
  if (name == "processors") return read_processors(value, name, &job->processors);
  if (name == "concurrency") return read(value, name, &job->concurrency);
  if (name == "executor") return read(value, name, &job->executor);
  if (name == "executor_config") return read(value, name, &job->executor_config);
  if (name == "ephemeral") return read(value, name, &job->ephemeral);
  if (name == "expires_at") return read(value, name, &job->expires_at);
  if (name == "starts_at") return read(value, name, &job->starts_at);
  if (name == "dst_policy") return read(value, name, &job->dst_policy);
  if (name == "missed_runs") return read_missed_runs(value, &job->missed_runs);
  if (name == "keep_executions") return read(value, name, &job->keep_executions);
  if (name == "retry") return read_pauses(value, &job->retry_pauses);
  if (name == "retry_on") return read_settings(value, name, &job->retry_on);
  if (name == "retry_node") return read(value, name, &job->retry_node);
  if (name == "max_run_time") return read_duration(value, name, &job->max_run_time);
  if (name == "notify_on") return read(value, name, &job->notify_on);
  if (name == "late_after") return read_duration(value, name, &job->late_after);
  if (name == "too_long_after") return read_duration(value, name, &job->too_long_after);
  if (name == "only_on") return read(value, name, &job->only_on);
  if (name == "not_on") return read(value, name, &job->not_on);
  if (name == "parents") return read(value, name, &job->parents);
  if (name == "parents_needed") return read(value, name, &job->parents_needed);
  if (name == "jitter") return read_duration(value, name, &job->jitter);
  if (name == "on_parent") return read(value, name, &job->on_parent);
  if (name == "inputs") return read(value, name, &job->inputs);
  if (name == "concurrency_scope") return read(value, name, &job->concurrency_scope);
  if (name == "concurrency_key") return read(value, name, &job->concurrency_key);
  // Computed members are read too, so that their types are checked alike.
  if (name == "success_count") return read(value, name, &computed->success_count);
  if (name == "error_count") return read(value, name, &computed->error_count);
  if (name == "last_success") return read(value, name, &computed->last_success);
  if (name == "last_error") return read(value, name, &computed->last_error);
  if (name == "last_missed") return read(value, name, &computed->last_missed);
  if (name == "status") return read(value, name, &computed->status);
  if (name == "next") return read(value, name, &computed->next);
  if (name == "dependent_jobs") return read(value, name, &computed->dependent_jobs);
  if (name == "id") return {};  // Its name once more.
  return fail(ErrorCode::NotFound, "");
}

// The fields that read_member() accepts and that a client can set.
constexpr std::string_view kSettableFields[] = {
    "name",           "displayname",    "timezone",
    "schedule",       "owner",          "owner_email",
    "disabled",       "tags",           "metadata",
    "retries",        "parent_job",     "processors",
    "concurrency",    "executor",       "executor_config",
    "ephemeral",      "expires_at",     "starts_at",
    "dst_policy",     "missed_runs",    "keep_executions",
    "retry",          "retry_on",       "retry_node",
    "max_run_time",   "notify_on",      "late_after",
    "too_long_after", "only_on",        "not_on",
    "parents",        "parents_needed", "jitter",
    "on_parent",      "inputs",         "concurrency_scope",
    "concurrency_key"};

// Suggests the closest field within two edits, or within one edit for a short name.
std::string unknown_field_warning(std::string_view name) {
  std::size_t limit = name.size() <= 4 ? 2 : 3;
  std::string_view closest;
  for (const std::string_view field : kSettableFields) {
    const std::size_t distance = edit_distance(name, field);
    if (distance >= limit) continue;
    limit = distance;
    closest = field;
  }
  const std::string text = "unknown field " + go::quote(name) + " is ignored";
  return closest.empty() ? text : text + "; did you mean " + go::quote(closest) + "?";
}

// Only the first JSON value is read; what follows it is not looked at, as in the original.
Result<json::value> parse_first_value(std::string_view text) {
  json::parse_options options;
  options.max_depth = kJsonDepthLimit;
  options.allow_invalid_utf8 = true;
  json::stream_parser parser({}, options);
  boost::system::error_code error;
  const std::string repaired = replace_lone_surrogates(text);
  std::size_t position = parser.write_some(repaired.data(), repaired.size(), error);
  if (!error && !parser.done()) {
    parser.finish(error);
    position = text.size();
  }
  if (!error) return parser.release();
  const bool is_syntax = error == json::error::syntax;
  return invalid(describe_json_error(text, position, is_syntax ? "" : error.message()));
}

Result<Job> read_job(const json::value& value, bool take_computed,
                     std::vector<std::string>* warnings = nullptr) {
  if (!value.is_object()) {
    return invalid("a job must be an object, not " + std::string(kind_name(value)));
  }
  Job job;
  Job computed;
  for (const auto& [key, entry] : value.get_object()) {
    // Member names match without regard to case.
    const std::string name = ascii_lower(std::string_view(key.data(), key.size()));
    const auto done = read_member(&job, &computed, name, entry);
    if (done) continue;
    if (done.error().code != ErrorCode::NotFound) return fail(done.error());
    if (warnings != nullptr && warnings->size() < kUnknownMembersTold) {
      warnings->push_back(unknown_field_warning(utf8(name.substr(0, kNameLimitBytes))));
    }
  }
  if (take_computed) {
    job.success_count = computed.success_count;
    job.error_count = computed.error_count;
    job.last_success = computed.last_success;
    job.last_error = computed.last_error;
    job.last_missed = computed.last_missed;
    job.status = computed.status;
  }
  return job;
}

constexpr std::string_view kInputs[] = {"env", "args", "payload"};

// Of an object that is broken, so that nobody can tell for sure.
bool may_have_inputs(std::string_view text) {
  const std::size_t begin = text.find_first_not_of(" \t\r\n");
  return begin != text.npos && text[begin] == '{' &&
         std::any_of(std::begin(kInputs), std::end(kInputs), [text](std::string_view name) {
           return text.find('"' + std::string(name) + '"') != text.npos;
         });
}

Result<void> read_input(const json::value& value, std::string_view name, RunInputs* inputs) {
  if (std::find(std::begin(kInputs), std::end(kInputs), name) == std::end(kInputs)) {
    return invalid("unknown field " + go::quote(name) + "; a run accepts env, args and payload");
  }
  if (value.is_null()) return {};
  if (name == "env") return read(value, name, &inputs->env);
  if (name == "payload") {
    if (!value.is_string()) return invalid("payload must be a string");
    inputs->payload = utf8(value.get_string());
    return {};
  }
  if (!value.is_array()) return invalid("args must be an array of strings");
  for (const json::value& argument : value.get_array()) {
    if (!argument.is_string()) return invalid("args must be an array of strings");
    inputs->args.push_back(utf8(argument.get_string()));
  }
  return {};
}

}  // namespace

Result<Job> parse_job(std::string_view text, bool take_computed,
                      std::vector<std::string>* warnings) {
  if (text.find_first_not_of(" \t\r\n") == text.npos) return invalid("the request body is empty");
  const auto value = parse_first_value(text);
  if (!value) return fail(value.error());
  return value->is_null() ? Job{} : read_job(*value, take_computed, warnings);
}

Result<std::vector<Job>> parse_jobs(std::string_view text, bool take_computed) {
  const auto value = parse_first_value(text);
  if (!value) return fail(value.error());
  std::vector<Job> jobs;
  if (value->is_null()) return jobs;
  if (!value->is_array()) {
    return invalid("the jobs must be an array, not " + std::string(kind_name(*value)));
  }
  for (const json::value& entry : value->get_array()) {
    auto job = read_job(entry, take_computed);
    if (!job) {
      return invalid("job number " + std::to_string(jobs.size() + 1) + ": " + job.error().message);
    }
    jobs.push_back(std::move(*job));
  }
  return jobs;
}

// A body with inputs must be whole and have no other members, so that no run starts without them.
// Others mean nothing, as in the original, which looks at none; some send the job itself.
Result<RunInputsPtr> parse_run_inputs(std::string_view text) {
  const auto parsed = parse_first_value(text);
  if (!parsed) {
    if (may_have_inputs(text)) return fail(parsed.error());
    return RunInputsPtr();
  }
  if (!parsed->is_object()) return RunInputsPtr();
  const json::object& members = parsed->get_object();
  if (std::none_of(std::begin(kInputs), std::end(kInputs),
                   [&members](std::string_view name) { return members.contains(name); }))
    return RunInputsPtr();
  RunInputs inputs;
  for (const auto& [key, entry] : members) {
    if (auto done = read_input(entry, key, &inputs); !done) return fail(done.error());
  }
  return inputs.is_empty() ? RunInputsPtr() : std::make_shared<const RunInputs>(std::move(inputs));
}

}  // namespace dkron::model
