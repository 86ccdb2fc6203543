#include "domain/model/execution_cause.h"
#include "domain/model/jobs/job_fields.h"
#include "domain/model/jobs/job_json.h"
#include "domain/model/unicode.h"
#include "lib/base/text/numbers.h"

namespace dkron::model {
namespace {

constexpr std::size_t kUsualJobJsonBytes = 1'000;

std::string zoned_time_text(Instant t, const TimeZone& zone) {
  return format_rfc3339(t, t.is_zero() ? 0 : zone.to_civil(t).utc_offset_seconds);
}

std::string hundredths_text(std::uint32_t value) {
  std::string text = std::to_string(value / 100);
  if (value % 100 == 0) return text;
  text += value % 100 < 10 ? ".0" : ".";
  return text + std::to_string(value % 10 == 0 ? value % 100 / 10 : value % 100);
}

template <class Value>
void write_setting(JsonWriter& json, const Value& value) {
  json.value(value);
}

// Empty maps read back as null (spec rest-api 3.1).
void write_setting(JsonWriter& json, const std::optional<StringMap>& map) {
  map && map->empty() ? json.value(nullptr) : json.value(map);
}

void write_setting(JsonWriter& json, const JobSecrets& secrets) {
  json.begin_object().field_if_set("env", secrets.env).field_if_set("config", secrets.config).end();
}

void write_setting(JsonWriter& json, const DeclaredInputs& declared) {
  json.begin_object();
  for (const auto& [name, input] : declared) {
    json.key(name).begin_object().field("required", input.is_required);
    json.field_if_set("default", input.default_value).field_if_set("options", input.options).end();
  }
  json.end();
}

void write_setting(JsonWriter& json, const std::vector<Need>& needs) {
  json.begin_array();
  for (const Need& need : needs) {
    json.begin_object().field("job", need.job).field("within", need.within);
    json.field_if_set("max_wait", need.max_wait).end();
  }
  json.end();
}

void write_setting(JsonWriter& json, const std::optional<MissedRuns>& missed) {
  json.begin_object().field("policy", to_string(missed->policy));
  json.field("window", missed->window).end();
}

void write_setting(JsonWriter& json, const std::optional<RetryPauses>& pauses) {
  json.begin_object().field("delay", pauses->delay);
  json.field("factor", RawJson{hundredths_text(pauses->factor_percent)});
  json.field("max_delay", pauses->max_delay);
  json.field("jitter", RawJson{hundredths_text(pauses->jitter_percent)}).end();
}

template <FieldType kType, class Value>
void write_job_field(JsonWriter& json, RawJson name, const Value& value) {
  json.key(name);
  if ((kType == FieldType::Time || kType == FieldType::List) && !is_nonzero(value)) {
    json.value(nullptr);
  } else if constexpr (kType == FieldType::Count) {
    const auto count = whole_number<std::uint32_t>(value);
    count ? json.value(*count) : json.value(value);
  } else {
    write_setting(json, value);
  }
}

void write_with_output(JsonWriter& json, const Execution& e, const TimeZone& zone,
                       std::string_view output) {
  json.field("id", e.id()).field("job_name", e.job_name);
  json.field("started_at", zoned_time_text(e.started_at, zone));
  json.field("finished_at", zoned_time_text(e.finished_at, zone));
  json.field("success", e.success).field_if_set("output", output);
  json.field_if_set("node_name", e.node_name);
  if (e.group != 0) json.field("group", e.group).field("group_id", std::to_string(e.group));
  json.field("attempt", e.attempt).field_if_set("retry_at", e.retry_at);
  json.field_if_set("scheduled_at", e.scheduled_at).field_if_set("backfill", e.is_backfill);
  json.field_if_set("lost", e.lost).field_if_set("exit_code", e.exit_code);
  json.field_if_set("timed_out", e.timed_out).field_if_set("http_status", e.http_status);
  json.field_if_set("cause", describe_cause(e));
  if (e.inputs != nullptr) {
    json.key("inputs").begin_object().field("env", e.inputs->env).field("args", e.inputs->args);
    json.field_if_set("payload", e.inputs->payload).end();
  }
  json.field_if_set("repeats", e.repeats);
  if (e.root_group != 0) json.field("root_group_id", std::to_string(e.root_group));
  // A canceled attempt has no status until it has stopped.
  if (!e.canceled_by.empty() && !e.finished_at.is_zero()) json.field("status", "cancelled");
  json.field_if_set("cancelled_by", e.canceled_by);
  if (e.output_truncated) json.field("output_bytes", e.output_bytes);
}

}  // namespace

std::string to_json(const Job& job) {
  auto json = JsonWriter::object();
  json.reserve(kUsualJobJsonBytes);
  json.field("id", job.name);
#define DK_JOB_SETTING(key, field, type, since, flags, ...)     \
  if ((kAlwaysWritten & (flags)) != 0 || is_nonzero(job.field)) \
    write_job_field<FieldType::type>(json, RawJson{#key}, job.field);
#define DK_JOB_STATUS DK_JOB_SETTING
#include "domain/model/jobs/job_fields.inc"
  return json.take();
}

void write_execution_fields(JsonWriter& json, const Execution& e, const TimeZone& zone) {
  write_with_output(json, e, zone, e.output);
}

std::string to_json(const Execution& e, const TimeZone& zone) {
  auto json = JsonWriter::object();
  write_execution_fields(json, e, zone);
  return json.take();
}

void write_listed_execution(JsonWriter& json, const Execution& e, const TimeZone& zone,
                            std::int64_t output_limit_bytes) {
  std::string_view output = e.output;
  if (output_limit_bytes >= 0) {
    output = tail_at_character(output, static_cast<std::size_t>(output_limit_bytes));
  }
  write_with_output(json.begin_object(), e, zone, output);
  // By this limit, when it was stored, or because it was not read.
  const bool is_cut = output.size() < e.output.size() || e.output_truncated ||
                      (e.output.empty() && e.output_bytes > 0);
  json.field("output_truncated", is_cut).end();
}

std::string pretty(std::string_view json) {
  std::string out;
  out.reserve(json.size() * 2);
  std::size_t depth = 0;
  bool in_string = false;
  const auto new_line = [&] {
    out += '\n';
    out.append(depth * 4, ' ');
  };
  for (std::size_t i = 0; i < json.size(); ++i) {
    const char c = json[i];
    if (in_string) {
      out += c;
      if (c == '\\') out += json[++i];
      if (c == '"') in_string = false;
      continue;
    }
    switch (c) {
      case '"':
        in_string = true;
        out += c;
        break;
      case '{':
      case '[':
        out += c;
        if (json[i + 1] == '}' || json[i + 1] == ']') {
          out += json[++i];
        } else {
          ++depth;
          new_line();
        }
        break;
      case '}':
      case ']':
        --depth;
        new_line();
        out += c;
        break;
      case ',':
        out += c;
        new_line();
        break;
      case ':': out += ": "; break;
      default: out += c;
    }
  }
  return out;
}

}  // namespace dkron::model
