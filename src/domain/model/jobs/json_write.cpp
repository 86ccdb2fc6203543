#include <charconv>

#include "domain/model/execution_cause.h"
#include "domain/model/jobs/job_fields.h"
#include "domain/model/jobs/job_json.h"
#include "domain/model/unicode.h"

namespace dkron::model {
namespace {

constexpr std::string_view kZeroTime = "\"0001-01-01T00:00:00Z\"";

template <class Number>
void append_number(std::string* out, Number value) {
  char buffer[24];
  const auto end = std::to_chars(buffer, buffer + sizeof buffer, value).ptr;
  out->append(buffer, end);
}

void append_time(std::string* out, Instant t) {
  *out += '"';
  *out += format_rfc3339(t);
  *out += '"';
}

void append_value(std::string* out, Instant t) {
  if (t.is_zero()) {
    *out += "null";
  } else {
    append_time(out, t);
  }
}

void append_zoned_time(std::string* out, Instant t, const TimeZone& zone) {
  if (t.is_zero()) {
    *out += kZeroTime;
    return;
  }
  *out += '"';
  *out += format_rfc3339(t, zone.to_civil(t).utc_offset_seconds);
  *out += '"';
}

// Empty maps read back as null (spec rest-api 3.1).
void append_value(std::string* out, const std::optional<StringMap>& map) {
  if (!map || map->empty()) {
    *out += "null";
  } else {
    append_map(out, *map);
  }
}

void append_value(std::string* out, const std::map<std::string, StringMap>& processors) {
  *out += '{';
  bool first = true;
  for (const auto& [name, config] : processors) {
    if (!first) *out += ',';
    first = false;
    append_json_string(out, name);
    *out += ':';
    append_map(out, config);
  }
  *out += '}';
}

void append_value(std::string* out, const std::vector<std::string>& names) {
  if (names.empty()) {
    *out += "null";
    return;
  }
  append_texts(out, names);
}

void append_hundredths(std::string* out, std::uint32_t value) {
  append_number(out, value / 100);
  if (value % 100 == 0) return;
  *out += value % 100 < 10 ? ".0" : ".";
  append_number(out, value % 10 == 0 ? value % 100 / 10 : value % 100);
}

void append_inputs(std::string* out, const RunInputs& inputs) {
  *out += ",\"inputs\":{\"env\":";
  append_map(out, inputs.env);
  *out += ",\"args\":[";
  for (const std::string& argument : inputs.args) {
    if (out->back() != '[') *out += ',';
    append_json_string(out, argument);
  }
  *out += ']';
  if (inputs.payload) {
    *out += ",\"payload\":";
    append_json_string(out, *inputs.payload);
  }
  *out += '}';
}

void append_value(std::string* out, const JobSecrets& secrets) {
  *out += '{';
  for (const auto& [field, references] :
       {std::pair("\"env\":", &secrets.env), std::pair("\"config\":", &secrets.config)}) {
    if (references->empty()) continue;
    if (out->back() != '{') *out += ',';
    *out += field;
    append_map(out, *references);
  }
  *out += '}';
}

void append_value(std::string* out, const DeclaredInputs& declared) {
  char separator = '{';
  for (const auto& [name, input] : declared) {
    *out += separator;
    append_json_string(out, name);
    *out += ":{\"required\":";
    *out += input.is_required ? "true" : "false";
    if (input.default_value) {
      *out += ",\"default\":";
      append_json_string(out, *input.default_value);
    }
    if (!input.options.empty()) {
      *out += ",\"options\":";
      append_value(out, input.options);
    }
    *out += '}';
    separator = ',';
  }
  *out += '}';
}

void append_value(std::string* out, const std::vector<Need>& needs) {
  *out += '[';
  for (const Need& need : needs) {
    if (out->back() != '[') *out += ',';
    *out += "{\"job\":";
    append_json_string(out, need.job);
    *out += ",\"within\":\"" + format_duration(need.within) + '"';
    if (need.max_wait != Duration(0))
      *out += ",\"max_wait\":\"" + format_duration(need.max_wait) + '"';
    *out += '}';
  }
  *out += ']';
}

void append_value(std::string* out, const std::optional<MissedRuns>& missed) {
  *out += "{\"policy\":\"";
  *out += to_string(missed->policy);
  *out += "\",\"window\":\"" + format_duration(missed->window) + "\"}";
}

void append_value(std::string* out, const std::optional<RetryPauses>& pauses) {
  *out += "{\"delay\":\"" + format_duration(pauses->delay) + "\",\"factor\":";
  append_hundredths(out, pauses->factor_percent);
  *out += ",\"max_delay\":\"" + format_duration(pauses->max_delay) + "\",\"jitter\":";
  append_hundredths(out, pauses->jitter_percent);
  *out += '}';
}

template <FieldType kType, class Value>
void append_field(std::string* out, std::string_view prefix, const Value& value) {
  *out += prefix;
  if constexpr (kType == FieldType::Text) {
    append_json_string(out, value);
  } else if constexpr (kType == FieldType::Boolean) {
    *out += value ? "true" : "false";
  } else if constexpr (kType == FieldType::Number) {
    append_number(out, value);
  } else if constexpr (kType == FieldType::Interval) {
    *out += '"' + format_duration(value) + '"';
  } else if constexpr (kType == FieldType::Timestamp) {
    append_time(out, value);
  } else {
    append_value(out, value);
  }
}

void append_execution_head(std::string* out, const Execution& e, const TimeZone& zone) {
  *out += "{\"id\":";
  append_json_string(out, e.id());
  *out += ",\"job_name\":";
  append_json_string(out, e.job_name);
  *out += ",\"started_at\":";
  append_zoned_time(out, e.started_at, zone);
  *out += ",\"finished_at\":";
  append_zoned_time(out, e.finished_at, zone);
  *out += e.success ? ",\"success\":true" : ",\"success\":false";
}

void append_execution_tail(std::string* out, const Execution& e, std::string_view output) {
  if (!output.empty()) {
    *out += ",\"output\":";
    append_json_string(out, output);
  }
  if (!e.node_name.empty()) {
    *out += ",\"node_name\":";
    append_json_string(out, e.node_name);
  }
  if (e.group != 0) {
    *out += ",\"group\":";
    append_number(out, e.group);
    *out += ",\"group_id\":\"";
    append_number(out, e.group);
    *out += '"';
  }
  *out += ",\"attempt\":";
  append_number(out, e.attempt);
  if (!e.retry_at.is_zero()) {
    *out += ",\"retry_at\":";
    append_time(out, e.retry_at);
  }
  if (!e.scheduled_at.is_zero()) {
    *out += ",\"scheduled_at\":";
    append_time(out, e.scheduled_at);
  }
  if (e.is_backfill) *out += ",\"backfill\":true";
  if (e.lost) *out += ",\"lost\":true";
  if (e.exit_code) {
    *out += ",\"exit_code\":";
    append_number(out, *e.exit_code);
  }
  if (e.timed_out) *out += ",\"timed_out\":true";
  if (e.http_status != 0) {
    *out += ",\"http_status\":";
    append_number(out, e.http_status);
  }
  if (const std::string cause = describe_cause(e); !cause.empty())
    append_json_member(out, "cause", cause);
  if (e.inputs != nullptr) append_inputs(out, *e.inputs);
  if (!e.repeats.empty()) {
    *out += ",\"repeats\":";
    append_json_string(out, e.repeats);
  }
  if (e.root_group != 0) {
    *out += ",\"root_group_id\":\"";
    append_number(out, e.root_group);
    *out += '"';
  }
  if (!e.canceled_by.empty()) {
    // Told to end, it goes on for a moment.
    if (!e.finished_at.is_zero()) *out += ",\"status\":\"cancelled\"";
    *out += ",\"cancelled_by\":";
    append_json_string(out, e.canceled_by);
  }
  if (e.output_truncated) {
    *out += ",\"output_bytes\":";
    append_number(out, e.output_bytes);
  }
}

}  // namespace

void append_map(std::string* out, const StringMap& map) {
  *out += '{';
  bool first = true;
  for (const auto& [key, value] : map) {
    if (!first) *out += ',';
    first = false;
    append_json_string(out, key);
    *out += ':';
    append_json_string(out, value);
  }
  *out += '}';
}

void append_json_string(std::string* out, std::string_view text) {
  static constexpr char kHex[] = "0123456789abcdef";
  *out += '"';
  std::size_t plain = 0;
  const auto flush = [&](std::size_t end) { out->append(text.substr(plain, end - plain)); };
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto c = static_cast<unsigned char>(text[i]);
    if (c >= 0x80) {
      std::string_view rest = text.substr(i);
      const std::string_view character = next_character(&rest);
      const bool separator = character == "\xE2\x80\xA8" || character == "\xE2\x80\xA9";
      const bool malformed = character.size() == 1;
      if (separator || malformed) {
        flush(i);
        *out += malformed ? "\xEF\xBF\xBD" : character.back() == '\xA8' ? "\\u2028" : "\\u2029";
        plain = i + character.size();
      }
      i += character.size() - 1;
      continue;
    }
    if (c >= 0x20 && c != '"' && c != '\\' && c != '<' && c != '>' && c != '&') continue;
    flush(i);
    plain = i + 1;
    switch (c) {
      case '"': *out += "\\\""; break;
      case '\\': *out += "\\\\"; break;
      case '\n': *out += "\\n"; break;
      case '\r': *out += "\\r"; break;
      case '\t': *out += "\\t"; break;
      case '\b': *out += "\\b"; break;
      case '\f': *out += "\\f"; break;
      default:
        *out += "\\u00";
        *out += kHex[c >> 4];
        *out += kHex[c & 15];
    }
  }
  flush(text.size());
  *out += '"';
}

void append_job(std::string* out, const Job& job) {
  append_field<FieldType::Text>(out, "{\"id\":", job.name);
#define DK_JOB_SETTING(key, field, type, since, flags, ...)     \
  if ((kAlwaysWritten & (flags)) != 0 || is_nonzero(job.field)) \
    append_field<FieldType::type>(out, ",\"" key "\":", job.field);
#define DK_JOB_STATUS DK_JOB_SETTING
#include "domain/model/jobs/job_fields.inc"
  *out += '}';
}

void append_execution(std::string* out, const Execution& e, const TimeZone& zone) {
  append_execution_head(out, e, zone);
  append_execution_tail(out, e, e.output);
  *out += '}';
}

void append_listed_execution(std::string* out, const Execution& e, const TimeZone& zone,
                             std::int64_t output_limit_bytes) {
  std::string_view output = e.output;
  if (output_limit_bytes >= 0) {
    output = tail_at_character(output, static_cast<std::size_t>(output_limit_bytes));
  }
  append_execution_head(out, e, zone);
  append_execution_tail(out, e, output);
  // By this limit, when it was stored, or because it was not read.
  const bool is_cut = output.size() < e.output.size() || e.output_truncated ||
                      (e.output.empty() && e.output_bytes > 0);
  *out += is_cut ? ",\"output_truncated\":true}" : ",\"output_truncated\":false}";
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

void append_json_member(std::string* out, std::string_view name, std::string_view text) {
  if (!out->ends_with('{')) *out += ',';
  append_json_string(out, name);
  *out += ':';
  append_json_string(out, text);
}

}  // namespace dkron::model
