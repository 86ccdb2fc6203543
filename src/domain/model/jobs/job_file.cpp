#include "domain/model/jobs/job_file.h"

#include <algorithm>

#include "domain/model/jobs/job_fields.h"
#include "domain/model/jobs/job_json.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/json_writer.h"
#include "lib/codec/document.h"

namespace dkron::model {
namespace {

// The JSON of an unquoted or quoted YAML scalar, by the type of the field at `path`.
void write_yaml_scalar(JsonWriter& json, const std::string& path, const codec::Node& node) {
  const std::string& text = node.text;
  // The values in a request body have no known type, so YAML's own rules apply.
  const bool is_untyped = node.is_plain && path.starts_with(".executor_config.body.");
  const JobField* field = path.empty() ? nullptr : find_job_field(std::string_view(path).substr(1));
  const FieldType type = field == nullptr ? FieldType::Text : field->type;
  if (type == FieldType::Boolean || (is_untyped && (text == "true" || text == "false")) ||
      (path.starts_with(".inputs.") && path.ends_with(".required"))) {
    const std::string word = ascii_lower(text);
    const bool is_true = word == "true" || word == "yes" || word == "on";
    if (is_true || word == "false" || word == "no" || word == "off") {
      json.value(is_true);
      return;
    }
  } else if (is_untyped || type == FieldType::Number || path == ".retry.factor" ||
             path == ".retry.jitter") {
    std::size_t end = 0;
    const auto value = codec::read_json_value(text, &end);
    if (value && *value && (*value)->is(codec::ValueKind::Number) && end == text.size()) {
      json.value(RawJson{(*value)->raw()});
      return;
    }
  }
  json.value(text);
}

void write_yaml_node(JsonWriter& json, const std::string& path, const codec::Node& node) {
  constexpr std::size_t kPathKeyBytes = 32;  // Longer than the name of any field.
  if (node.kind == codec::ValueKind::Null) {
    json.value(nullptr);
    return;
  }
  if (node.is_scalar()) return write_yaml_scalar(json, path, node);
  const bool is_map = node.kind == codec::ValueKind::Map;
  is_map ? json.begin_object() : json.begin_array();
  for (const codec::Node& child : node.children) {
    // By convention, an x- key only holds YAML anchors.
    if (path.empty() && child.key.starts_with("x-")) continue;
    if (is_map) json.key(child.key);
    write_yaml_node(json, path + "." + ascii_lower(child.key.substr(0, kPathKeyBytes)), child);
  }
  json.end();
}

// YAML is meant to include JSON, but yaml-cpp refuses parts of it, such as surrogate pairs.
bool is_json_sequence(std::string_view text) {
  for (std::size_t offset = 0;;) {
    const auto value = codec::read_json_value(text, &offset, codec::kJsonDepthLimit + 1);
    if (!value || !*value) return value.has_value();
  }
}

}  // namespace

std::optional<TextPosition> find_text_after_json(std::string_view bytes) {
  const auto source = codec::SourceText::decode(bytes);
  std::size_t offset = 0;
  if (!source || !codec::read_json_value(source->view(), &offset) ||
      offset >= source->view().size())
    return std::nullopt;
  return position_in(source->view(), offset);
}

bool looks_like_json(std::string_view bytes) {
  // Between these and the first character, every encoding has only marks, zeros and blanks.
  const std::size_t first =
      bytes.find_first_not_of(std::string_view("\0 \t\r\n\xef\xbb\xbf\xfe\xff", 10));
  return first != bytes.npos && (bytes[first] == '[' || bytes[first] == '{');
}

Result<JobFile> JobFile::open(std::string_view bytes, std::string_view name,
                              std::size_t yaml_limit_bytes) {
  auto source = codec::SourceText::decode(bytes);
  if (!source) return fail(source.error());
  if (go::trim_space(source->view()).empty()) return invalid("the file is empty");
  JobFile file(std::move(*source));
  const std::string lower = ascii_lower(name);
  const bool has_yaml_name = lower.ends_with(".yaml") || lower.ends_with(".yml");
  file.is_yaml_ = looks_like_json(bytes) ? has_yaml_name && !is_json_sequence(file.source_.view())
                                         : !lower.ends_with(".json");
  if (!file.is_yaml_) return file;
  if (bytes.size() > yaml_limit_bytes) {
    return fail(ErrorCode::TooLarge, "the file is not JSON, and YAML is limited to " +
                                         std::to_string(yaml_limit_bytes / 1024) + " KiB here");
  }
  if (auto converted = file.convert_yaml(); !converted) return fail(converted.error());
  return file;
}

Result<void> JobFile::convert_yaml() {
  const auto documents = codec::read_documents(codec::Format::Yaml, source_.view());
  if (!documents) return fail(documents.error());
  if (documents->late_error) return fail(*documents->late_error);
  warnings_ = documents->warnings.all();
  auto json = JsonWriter::array();
  const auto add = [this, &json](const codec::Node& job) {
    positions_.push_back(job.position);
    write_yaml_node(json, "", job);
  };
  for (const codec::Node& root : documents->roots) {
    if (root.is_scalar())
      return codec::invalid_at(root.position, "expected a job or a list of jobs");
    if (root.kind == codec::ValueKind::Map) {
      add(root);
    } else {
      std::ranges::for_each(root.children, add);
    }
  }
  converted_ = json.take();
  return {};
}

Result<void> JobFile::for_each(const Visit& visit) const {
  const std::string_view text = json();
  codec::PositionFinder finder(text);
  std::size_t number = 0;
  const auto visit_job = [&](const codec::JsonValue& job) {
    return visit(job, is_yaml_ ? positions_[number++] : finder.at(job.offset_in(text)));
  };
  for (std::size_t offset = 0;;) {
    // The list around a job does not count toward its nesting.
    const auto value = codec::read_json_value(text, &offset, codec::kJsonDepthLimit + 1);
    if (!value) return fail(value.error());
    if (!*value) return {};
    if ((*value)->is(codec::ValueKind::List)) {
      for (const auto& entry : **value) {
        if (auto visited = visit_job(entry.value); !visited) return visited;
      }
    } else if (!(*value)->is(codec::ValueKind::Null)) {
      if (auto visited = visit_job(**value); !visited) return visited;
    }
  }
}

std::optional<TextPosition> JobFile::find_malformed_character() const {
  const std::string_view text = source_.view();
  if (auto position = find_invalid_utf8(text); position || is_yaml_) return position;
  const std::size_t offset = codec::find_lone_surrogate(text);
  return offset == text.npos ? std::nullopt : std::optional(position_in(text, offset));
}

}  // namespace dkron::model
