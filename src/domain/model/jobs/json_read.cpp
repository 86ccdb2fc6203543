// Reading jobs: what is accepted for each member.
#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "domain/model/jobs/job_fields.h"
#include "domain/model/jobs/job_json.h"
#include "domain/model/secrets.h"
#include "domain/model/unicode.h"
#include "lib/base/assert.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/numbers.h"
#include "lib/base/try.h"
#include "lib/codec/compact_json.h"
#include "lib/codec/source_text.h"

namespace dkron::model {
namespace {

using codec::JsonValue;
using codec::ValueKind;

constexpr std::size_t kUnknownMembersTold = 8;
constexpr std::size_t kUnknownMembersCompared = 64;
constexpr Instant kLastInstant = Instant::from_unix(Instant::kLastSeconds, 999'999'999);

// Malformed bytes become U+FFFD, since rows and answers hold valid UTF-8 only.
std::string utf8(std::string text) {
  if (is_valid_utf8(text)) return text;
  return to_valid_utf8(text);
}

// Of a key that is given twice, the last value counts.
using Fields = std::map<std::string, JsonValue>;
Fields fields_of(const JsonValue& object) {
  Fields fields;
  for (const auto& [key, entry] : object) fields.insert_or_assign(utf8(key.text()), entry);
  return fields;
}

template <class Number>
std::optional<Number> number_of(const JsonValue& value) {
  return whole_number<Number>(value.raw());
}

std::unexpected<Error> wrong_type(std::string_view member, std::string_view wanted,
                                  const JsonValue& got) {
  return invalid("Job." + std::string(member) + " must be " + std::string(wanted) + ", not " +
                 std::string(kind_name(got)));
}

Result<void> read(const JsonValue& value, std::string_view member, std::string* out) {
  if (value.is(ValueKind::Null)) return {};
  if (!value.is(ValueKind::String)) return wrong_type(member, "a string", value);
  *out = utf8(value.text());
  return {};
}

Result<void> read(const JsonValue& value, std::string_view member, bool* out) {
  if (value.is(ValueKind::Null)) return {};
  // Forms and templates send text. Dkron differs: the reference refuses it.
  const std::string text = value.text();
  if (text != "true" && text != "false") return wrong_type(member, "a boolean", value);
  *out = text == "true";
  return {};
}

template <class Integer>
Result<void> read_integer(const JsonValue& value, std::string_view member, std::int64_t least,
                          std::int64_t most, Integer* out) {
  if (value.is(ValueKind::Null)) return {};
  if (!value.is(ValueKind::Number)) return wrong_type(member, "a number", value);
  const auto number = number_of<std::int64_t>(value);
  if (!number || *number < least || *number > most) {
    return invalid("Job." + std::string(member) + " must be a whole number from " +
                   std::to_string(least) + " to " + std::to_string(most));
  }
  *out = static_cast<Integer>(*number);
  return {};
}

Result<void> read(const JsonValue& value, std::string_view member, std::uint32_t* out) {
  return read_integer(value, member, 0, UINT32_MAX, out);
}
// Counters, which have 64 bits where they come from.
Result<void> read(const JsonValue& value, std::string_view member, std::int32_t* out) {
  std::int64_t count = 0;
  auto done = read_integer(value, member, INT64_MIN, INT64_MAX, &count);
  *out = static_cast<std::int32_t>(std::clamp<std::int64_t>(count, INT32_MIN, INT32_MAX));
  return done;
}

// RFC 3339, or with minutes only as HTML forms send it ("2006-01-02T15:04", taken as UTC). Empty
// strings mean unset. Dkron differs: the reference refuses them, and clients send them.
Result<void> read(const JsonValue& value, std::string_view member, Instant* out) {
  if (value.is(ValueKind::Null)) return {};
  if (!value.is(ValueKind::String)) return wrong_type(member, "a time", value);
  const std::string text = value.text();
  if (text.empty()) return {};
  auto parsed = text.size() == 16 ? parse_rfc3339(text + ":00Z") : parse_rfc3339(text);
  if (!parsed) return invalid("Job." + std::string(member) + ": " + parsed.error().message);
  // An offset may carry a time out of the years that can be written.
  if (*parsed < Instant() || *parsed > kLastInstant) {
    return invalid("Job." + std::string(member) + ": year outside of range [1,9999]");
  }
  *out = *parsed;
  return {};
}

// Booleans and numbers become the text that an executor expects; objects and arrays are refused.
Result<std::string> setting_text(const JsonValue& value, std::string_view member) {
  if (value.is(ValueKind::List) || value.is(ValueKind::Map))
    return wrong_type(member, "a string", value);
  return utf8(value.text());
}

Result<void> read(const JsonValue& value, std::string_view member, StringMap* out) {
  if (!value.is(ValueKind::Map)) return wrong_type(member, "an object of strings", value);
  for (const auto& [key, entry] : fields_of(value)) {
    DK_ASSIGN(auto text, setting_text(entry, std::string(member) + "." + key));
    (*out)[key] = std::move(text);
  }
  return {};
}

Result<void> read(const JsonValue& value, std::string_view member, std::optional<StringMap>* out) {
  if (value.is(ValueKind::Null)) return {};
  StringMap map;
  DK_TRY(read(value, member, &map));
  *out = std::move(map);
  return {};
}

// Settings such as headers and env hold JSON text, which may be written as JSON itself.
Result<void> read_executor_config(const JsonValue& value, std::string_view member,
                                  std::optional<StringMap>* out) {
  if (!value.is(ValueKind::Map)) return read(value, member, out);
  StringMap& config = out->emplace();
  for (const auto& [key, entry] : fields_of(value)) {
    const bool is_nested = entry.is(ValueKind::List) || entry.is(ValueKind::Map);
    config[key] = utf8(is_nested ? codec::compact_json(entry) : entry.text());
  }
  return {};
}

Result<void> read(const JsonValue& value, std::string_view member,
                  std::map<std::string, StringMap>* out) {
  if (value.is(ValueKind::Null)) return {};
  if (!value.is(ValueKind::Map)) return wrong_type(member, "an object", value);
  for (const auto& [key, entry] : fields_of(value)) {
    StringMap& config = (*out)[key];
    if (entry.is(ValueKind::Null)) continue;
    const std::string path = std::string(member) + "." + key.substr(0, kNameLimitBytes);
    DK_TRY(read(entry, path, &config));
  }
  return {};
}

Result<void> read(const JsonValue& value, std::string_view, std::optional<MissedRuns>* out) {
  if (value.is(ValueKind::Null)) return {};
  if (!value.is(ValueKind::Map)) return wrong_type("missed_runs", "an object", value);
  MissedRuns missed;
  std::string policy = "latest";
  std::string window;
  for (const auto& [key, entry] : fields_of(value)) {
    DK_TRY(key == "policy"   ? read(entry, "missed_runs.policy", &policy)
           : key == "window" ? read(entry, "missed_runs.window", &window)
                             : Result<void>());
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

Result<void> read(const JsonValue& value, std::string_view member, Duration* out) {
  std::string text;
  DK_TRY(read(value, member, &text));
  if (text.empty()) return {};
  const auto parsed = parse_duration(text);
  if (!parsed) return invalid("Job." + std::string(member) + ": " + parsed.error().message);
  *out = *parsed;
  return {};
}

// A share or factor as JSON has it; kept as whole percent.
Result<void> read_percent(const JsonValue& value, std::string_view member, std::uint32_t* out) {
  if (value.is(ValueKind::Null)) return {};
  if (!value.is(ValueKind::Number)) return wrong_type(member, "a number", value);
  const auto number = number_of<double>(value).value_or(-1);
  if (!(number >= 0 && number <= 1000))
    return invalid("Job." + std::string(member) + " is out of range");
  *out = static_cast<std::uint32_t>(number * 100 + 0.5);
  return {};
}

Result<void> read(const JsonValue& value, std::string_view, std::optional<RetryPauses>* out) {
  if (value.is(ValueKind::Null)) return {};
  if (!value.is(ValueKind::Map)) return wrong_type("retry", "an object", value);
  RetryPauses& pauses = out->emplace();
  for (const auto& [key, entry] : fields_of(value)) {
    DK_TRY(key == "delay"       ? read(entry, "retry.delay", &pauses.delay)
           : key == "max_delay" ? read(entry, "retry.max_delay", &pauses.max_delay)
           : key == "factor"    ? read_percent(entry, "retry.factor", &pauses.factor_percent)
           : key == "jitter"    ? read_percent(entry, "retry.jitter", &pauses.jitter_percent)
                                : Result<void>());
  }
  return {};
}

Result<void> read(const JsonValue& value, std::string_view member, std::vector<std::string>* out) {
  if (value.is(ValueKind::Null)) return {};
  if (!value.is(ValueKind::List)) return wrong_type(member, "an array of strings", value);
  for (const auto& [key, entry] : value) {
    DK_TRY(read(entry, member, &out->emplace_back()));
  }
  return {};
}

// Of what may come as numbers too, like exit codes.
Result<void> read_settings(const JsonValue& value, std::string_view member,
                           std::vector<std::string>* out) {
  if (!value.is(ValueKind::List)) return read(value, member, out);
  for (const auto& [key, entry] : value) {
    DK_ASSIGN(auto text, setting_text(entry, member));
    out->push_back(std::move(text));
  }
  return {};
}

// An unknown member is refused: as a rule that is not kept it would do harm.
Result<void> read_declared(const JsonValue& value, const std::string& member,
                           DeclaredInput* input) {
  if (value.is(ValueKind::Null)) return {};
  if (!value.is(ValueKind::Map)) return wrong_type(member, "an object", value);
  for (const auto& [key, entry] : fields_of(value)) {
    if (key == "required") {
      DK_TRY(read(entry, member + ".required", &input->is_required));
    } else if (key == "options") {
      DK_TRY(read_settings(entry, member + ".options", &input->options));
    } else if (key != "default") {
      return invalid("Job." + member + ": unknown field " + go::quote(key) +
                     "; the valid fields are required, default and options");
    } else if (!entry.is(ValueKind::Null)) {
      DK_ASSIGN(auto text, setting_text(entry, member + ".default"));
      input->default_value = std::move(text);
    }
  }
  return {};
}

Result<void> read(const JsonValue& value, std::string_view member, DeclaredInputs* out) {
  if (value.is(ValueKind::Null)) return {};
  if (!value.is(ValueKind::Map)) return wrong_type(member, "an object", value);
  for (const auto& [key, entry] : fields_of(value)) {
    DK_TRY(read_declared(entry, std::string(member) + "." + key, &(*out)[key]));
  }
  return {};
}

// An unknown field is refused, because the job would wait for something else than was meant.
Result<void> read_need(const JsonValue& value, Need* need) {
  if (!value.is(ValueKind::Map))
    return wrong_type("needs", "an array of objects with job and within", value);
  for (const auto& [key, entry] : fields_of(value)) {
    if (key == "job") {
      DK_TRY(read(entry, "needs.job", &need->job));
    } else if (key == "within" || key == "max_wait") {
      DK_TRY(read(entry, "needs." + key, key == "within" ? &need->within : &need->max_wait));
    } else {
      return invalid("Job.needs: unknown field " + go::quote(key.substr(0, kNameLimitBytes)) +
                     "; the valid fields are job, within and max_wait");
    }
  }
  return {};
}

Result<void> read(const JsonValue& value, std::string_view member, std::vector<Need>* out) {
  if (value.is(ValueKind::Null)) return {};
  if (!value.is(ValueKind::List))
    return wrong_type(member, "an array of objects with job and within", value);
  for (const auto& [key, entry] : value) {
    DK_TRY(read_need(entry, &out->emplace_back()));
  }
  return {};
}

// Keeps nothing, since a job can have any number of dependents.
Result<void> check_names(const JsonValue& value, std::string_view member) {
  if (value.is(ValueKind::Null)) return {};
  if (!value.is(ValueKind::List)) return wrong_type(member, "an array of strings", value);
  for (const auto& [key, entry] : value) {
    if (!entry.is(ValueKind::String) && !entry.is(ValueKind::Null))
      return wrong_type(member, "a string", entry);
  }
  return {};
}

Result<void> read(const JsonValue& value, std::string_view, JobSecrets* out) {
  return read_job_secrets(value, out);
}

template <FieldType kType, class Value>
Result<void> read_as(const JsonValue& value, std::string_view name, Value* out) {
  if constexpr (kType == FieldType::Config) return read_executor_config(value, name, out);
  if constexpr (kType == FieldType::Codes) return read_settings(value, name, out);
  if constexpr (kType == FieldType::Count) {
    DK_ASSIGN(*out, setting_text(value, name));
    return {};
  }
  return read(value, name, out);
}

// `name` is in lower case. Computed fields are read too, so that their types are checked.
Result<void> read_member(Job* job, Job* computed, std::string_view name, const JsonValue& value) {
  if (name == "dependent_jobs") return check_names(value, name);
#define DK_JOB_SETTING(key, field, type, ...) \
  if (name == (key)) return read_as<FieldType::type>(value, name, &job->field);
#define DK_JOB_STATUS(key, field, ...) \
  if (name == (key)) return read(value, name, &computed->field);
#include "domain/model/jobs/job_fields.inc"
  return {};
}

// Reports the parts of a job that reading ignores.
class IgnoredParts {
 public:
  IgnoredParts(std::vector<std::string>* warnings, Refusals* refusals)
      : warnings_(warnings), refusals_(refusals) {}

  void add_unknown(const std::string& path, const JsonValue& value) {
    // Comparing names takes time, and a request can have very many.
    if (warnings_ == nullptr || ++unknown_ > kUnknownMembersCompared) return;
    const bool is_unrelated = !value.is(ValueKind::Map) && std::ranges::contains(kOwnWords, path);
    const std::string_view closest = is_unrelated ? "" : find_closest(path);
    const std::string field = "unknown field " + go::quote(path);
    const std::string hint = closest.empty() ? "" : "; did you mean " + go::quote(closest) + "?";
    if (is_strict() || (refusals_ != nullptr && has_value(value) && is_near_miss(path, closest)))
      return refuse(field + hint);
    if (has_capacity()) warnings_->push_back(field + " is ignored" + hint);
  }
  void add_repeated(const std::string& path) {
    const std::string field = "field " + go::quote(path) + " is repeated";
    if (is_strict()) return refuse(field);
    if (has_capacity()) warnings_->push_back(field + "; only the last value is used");
  }

  // `value` has been read without an error, which bounds its depth.
  void search(const std::string& path, const JsonValue& value) {
    if (warnings_ == nullptr || !value.is(ValueKind::Map)) return;
    const bool has_fixed_fields = path == "missed_runs" || path == "retry";
    std::set<std::string> keys;
    bool has_nested_values = false;
    for (const auto& [key, entry] : value) {
      if (!keys.insert(key.text()).second) add_repeated(path_to(path, key.text()));
      has_nested_values |= entry.is(ValueKind::List) || entry.is(ValueKind::Map);
    }
    if (!has_fixed_fields && !has_nested_values) return;
    for (const auto& [key, entry] : fields_of(value)) {
      const std::string inner = path_to(path, key);
      if (has_fixed_fields && std::ranges::count(kNestedFields, inner) == 0) {
        add_unknown(inner, entry);
      } else if (path != "executor_config") {
        search(inner, entry);
      } else if ((entry.is(ValueKind::List) || entry.is(ValueKind::Map)) && key != "headers" &&
                 key != "env" && key != "body" && has_capacity()) {
        warnings_->push_back("field " + go::quote(inner) +
                             " should be a string; it is stored as JSON text");
      }
    }
  }

 private:
  // Keys that clients send with a text, and that only look like `nodes` and `outputs`.
  static constexpr std::string_view kOwnWords[] = {"notes", "output"};
  static constexpr std::string_view kNestedFields[] = {"missed_runs.policy", "missed_runs.window",
                                                       "retry.delay",        "retry.max_delay",
                                                       "retry.factor",       "retry.jitter"};

  static std::string_view find_closest(const std::string& path) {
    const auto* nested = std::ranges::find_if(
        kNestedFields, [&path](std::string_view name) { return is_near_miss(path, name); });
    return nested == std::end(kNestedFields) ? find_closest_field(path) : *nested;
  }
  static bool has_value(const JsonValue& value) {
    if (value.is(ValueKind::List) || value.is(ValueKind::Map)) return value.begin() != value.end();
    const std::string text = value.text();
    return !text.empty() && text != "false" && text != "0";
  }
  bool is_strict() const { return refusals_ != nullptr && refusals_->is_strict; }
  void refuse(std::string text) {
    if (refusals_->texts.size() < kUnknownMembersTold) refusals_->texts.push_back(std::move(text));
  }
  static std::string path_to(const std::string& path, const std::string& key) {
    return path + "." + utf8(key.substr(0, kNameLimitBytes));
  }
  bool has_capacity() {
    if (warnings_ == nullptr) return false;
    if (++count_ == kUnknownMembersTold + 1) warnings_->emplace_back("further fields are ignored");
    return count_ <= kUnknownMembersTold;
  }

  std::vector<std::string>* warnings_;
  Refusals* refusals_;
  std::size_t count_ = 0;
  std::size_t unknown_ = 0;
};

// Names match without regard to case. A job that cannot fit kJobLimitBytes is refused before it
// takes memory: JSON needs at most six bytes for one, and the stored form at least two per value.
Result<Fields> known_fields_of(const JsonValue& job, IgnoredParts* ignored) {
  Fields fields;
  std::size_t size_bytes = 0;
  std::size_t leaves = 0;
  for (const auto& [key, entry] : job) {
    const bool is_short = key.raw().size() <= kNameLimitBytes;
    const std::string name = utf8(is_short ? ascii_lower(key.text())
                                           : std::string(key.raw().substr(1, kNameLimitBytes)));
    if (find_job_field(name) == nullptr) {
      // The ID repeats the name, and the API adds a job's troubles on request.
      // Exports of release 1.3.0 can have the last of these.
      if (name != "id" && name != "troubles" && name != "ignored_http_status")
        ignored->add_unknown(name, entry);
    } else if (!fields.insert_or_assign(name, entry).second) {
      ignored->add_repeated(name);
    }
  }
  for (const auto& [name, value] : fields) {
    if (name == "dependent_jobs") continue;
    size_bytes += value.raw().size();
    leaves += value.count_leaves();
  }
  if (size_bytes > 8 * kJobLimitBytes || leaves > kJobLimitBytes / 2)
    return fail(ErrorCode::TooLarge, "the job is larger than 256 KiB");
  return fields;
}

Result<void> fill_job(const JsonValue& value, bool take_computed,
                      IgnoredParts ignored, Job* job) {
  if (!value.is(ValueKind::Map)) {
    return invalid("a job must be an object, not " + std::string(kind_name(value)));
  }
  DK_ASSIGN(const auto fields, known_fields_of(value, &ignored));
  Job computed;
  for (const auto& [name, entry] : fields) {
    DK_TRY(read_member(job, &computed, name, entry));
    ignored.search(name, entry);
  }
  job->cluster_timezone = std::move(computed.cluster_timezone);
  job->disabled_by_file = computed.disabled_by_file;
  if (take_computed) {
    job->success_count = computed.success_count;
    job->error_count = computed.error_count;
    job->last_success = computed.last_success;
    job->last_error = computed.last_error;
    job->last_missed = computed.last_missed;
    job->is_confined = computed.is_confined;
    if (computed.status.size() <= kNameLimitBytes) job->status = computed.status;
  }
  return {};
}

// The first JSON value of a request body.
struct Body {
  codec::SourceText source;
  JsonValue value;
  std::optional<TextPosition> more;  // Where further text starts.
  bool has_second_job = false;
};

Result<Body> read_body(std::string_view bytes) {
  DK_ASSIGN(auto source, codec::SourceText::decode(bytes));
  const std::string_view text = source.view();
  std::size_t offset = 0;
  DK_ASSIGN(const auto value, codec::read_json_value(text, &offset));
  if (!value) return invalid("the request body is empty");
  return Body{std::move(source), *value,
              offset < text.size() ? std::optional(position_in(text, offset)) : std::nullopt,
              text.find('{', offset) != text.npos};
}

constexpr std::string_view kInputs[] = {"env", "args", "payload"};

// Of an object that is broken, so that nobody can tell for sure.
bool may_have_inputs(std::string_view bytes) {
  const auto source = codec::SourceText::decode(bytes);
  const std::string_view text = source ? source->view() : bytes;
  const std::size_t begin = text.find_first_not_of(" \t\r\n");
  return begin != text.npos && text[begin] == '{' &&
         std::any_of(std::begin(kInputs), std::end(kInputs), [text](std::string_view name) {
           return text.find('"' + std::string(name) + '"') != text.npos;
         });
}

Result<void> read_input(const JsonValue& value, std::string_view name, RunInputs* inputs) {
  if (std::find(std::begin(kInputs), std::end(kInputs), name) == std::end(kInputs)) {
    return invalid("unknown field " + go::quote(name) + "; a run accepts env, args and payload");
  }
  if (value.is(ValueKind::Null)) return {};
  if (name == "env") return read(value, name, &inputs->env);
  if (name == "payload") {
    if (!value.is(ValueKind::String)) return invalid("payload must be a string");
    inputs->payload = utf8(value.text());
    return {};
  }
  if (!value.is(ValueKind::List)) return invalid("args must be an array of strings");
  for (const auto& [key, argument] : value) {
    if (!argument.is(ValueKind::String)) return invalid("args must be an array of strings");
    inputs->args.push_back(utf8(argument.text()));
  }
  return {};
}

}  // namespace

Result<Job> read_job(const JsonValue& value, bool take_computed,
                     std::vector<std::string>* warnings, Refusals* refusals) {
  DK_ASSERT(refusals == nullptr || warnings != nullptr);
  Result<Job> job(std::in_place);  // It is expensive to move.
  if (auto filled = fill_job(value, take_computed, {warnings, refusals}, &*job); !filled)
    job = fail(std::move(filled.error()));
  return job;
}

Result<Job> parse_job(std::string_view text, bool take_computed,
                      std::vector<std::string>* warnings, Refusals* refusals) {
  DK_ASSIGN(const auto body, read_body(text));
  if (body.has_second_job && refusals != nullptr) {
    refusals->texts.push_back(body.more.value_or(TextPosition()).to_string() +
                              ": only the first job is read; send one job in each request");
  } else if (body.more && warnings != nullptr) {
    warnings->push_back(
        body.more->to_string() +
        ": the text after the job is ignored");
  }
  return body.value.is(ValueKind::Null) ? Job{}
                                        : read_job(body.value, take_computed, warnings, refusals);
}

bool has_malformed_characters(std::string_view json) {
  const auto source = codec::SourceText::decode(json);
  return !source || !is_valid_utf8(source->view()) ||
         codec::find_lone_surrogate(source->view()) != json.npos;
}

// A body with inputs must be whole and have no other members, so that no run starts without them.
// Others mean nothing, as in the original, which looks at none; some send the job itself.
Result<RunInputsPtr> parse_run_inputs(std::string_view text) {
  const auto parsed = read_body(text);
  if (!parsed) {
    if (may_have_inputs(text)) return fail(parsed.error());
    return RunInputsPtr();
  }
  if (!parsed->value.is(ValueKind::Map)) return RunInputsPtr();
  const Fields members = fields_of(parsed->value);
  if (std::none_of(std::begin(kInputs), std::end(kInputs), [&members](std::string_view name) {
        return members.contains(std::string(name));
      }))
    return RunInputsPtr();
  RunInputs inputs;
  for (const auto& [key, entry] : members) {
    DK_TRY(read_input(entry, key, &inputs));
  }
  return inputs.is_empty() ? RunInputsPtr() : std::make_shared<const RunInputs>(std::move(inputs));
}

bool is_blank_run_body(std::string_view text) {
  if (go::trim_space(text).empty()) return true;
  const auto parsed = read_body(text);
  if (!parsed || parsed->more) return false;
  if (!parsed->value.is(ValueKind::Map)) return parsed->value.is(ValueKind::Null);
  return std::ranges::all_of(fields_of(parsed->value), [](const auto& member) {
    return std::ranges::count(kInputs, member.first) > 0;
  });
}

}  // namespace dkron::model
