// Kubernetes CronJob manifests. Each becomes a job of the kubernetes executor.
#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "domain/model/jobs/job_file.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "tools/jobfile/convert/conversion.h"
#include "tools/jobfile/tree.h"

namespace dkron::jobfile {
namespace {

constexpr int kDefaultBackoffLimit = 6;
constexpr int kDefaultGraceSeconds = 30;

// Gives an unquoted scalar the type that kubectl, which reads YAML 1.1, would give it.
void resolve_scalar(codec::Node* node) {
  const std::string word = ascii_lower(node->text);
  const bool is_true = word == "true" || word == "yes" || word == "on";
  const std::string digits = word.starts_with("0o") ? word.substr(2) : word;
  std::size_t end = 0;
  if (is_true || word == "false" || word == "no" || word == "off") {
    node->kind = codec::ValueKind::Boolean;
    node->text = is_true ? "true" : "false";
  } else if (word.starts_with('0') && !digits.empty() && digits.size() < 12 &&
             digits.find_first_not_of("01234567") == digits.npos) {
    node->kind = codec::ValueKind::Number;
    node->text = std::to_string(std::stoll(digits, nullptr, 8));
  } else if (const auto value = codec::read_json_value(word, &end);
             value && *value && (*value)->is(codec::ValueKind::Number) && end == word.size()) {
    node->kind = codec::ValueKind::Number;
  }
}

void resolve_types(codec::Node* node) {
  if (node->is_plain && node->kind == codec::ValueKind::String) resolve_scalar(node);
  std::erase_if(node->children,
                [](const codec::Node& child) { return child.kind == codec::ValueKind::Null; });
  for (codec::Node& child : node->children) resolve_types(&child);
}

// The first error makes the whole manifest one.
class CronJobReader {
 public:
  CronJobReader(const std::string& file, Conversion* conversion)
      : file_(file), conversion_(conversion) {}

  void convert(const codec::Node& manifest);

 private:
  void read_metadata(const codec::Node* metadata);
  void read_schedule(const codec::Node& spec);
  void read_policies(const codec::Node& spec);
  void read_job_spec(const codec::Node& spec);
  void read_pod(const codec::Node& pod);
  void check_container(const codec::Node& container);
  void check_filled_in(const codec::Node* map, std::string_view key);
  std::optional<int> number(const codec::Node* map, std::string_view key);
  void warn_about_others(const codec::Node* map, std::initializer_list<std::string_view> known);
  Source source_of(const codec::Node& node) const { return {file_, node.position.line}; }
  void refuse(const codec::Node& node, std::string_view why) {
    if (!std::exchange(has_failed_, true)) conversion_->add_error(source_of(node), why);
  }

  const std::string& file_;
  Conversion* conversion_;
  model::Job job_;
  model::StringMap settings_;
  bool has_failed_ = false;
};

void CronJobReader::convert(const codec::Node& manifest) {
  const codec::Node* spec = find_field(&manifest, "spec");
  const codec::Node* job_template = find_field(spec, "jobTemplate");
  const codec::Node* job_spec = find_field(job_template, "spec");
  const codec::Node* pod = find_field(job_spec, "template");
  const codec::Node* containers = find_field(find_field(pod, "spec"), "containers");
  if (containers == nullptr || containers->children.empty())
    return refuse(manifest, "spec.jobTemplate.spec.template.spec.containers is missing");
  read_metadata(find_field(&manifest, "metadata"));
  if (job_.name.empty()) refuse(manifest, "metadata.name is missing");
  read_schedule(*spec);
  read_policies(*spec);
  warn_about_others(find_field(job_template, "metadata"), {"name", "creationTimestamp"});
  read_job_spec(*job_spec);
  read_pod(*pod);
  job_.executor = "kubernetes";
  job_.executor_config = settings_;
  if (!has_failed_) conversion_->add_job(source_of(manifest), job_, std::nullopt);
}

void CronJobReader::read_metadata(const codec::Node* metadata) {
  check_filled_in(metadata, "namespace");
  job_.name = field_text(metadata, "name");
  if (const std::string name = field_text(metadata, "namespace"); !name.empty())
    settings_["namespace"] = name;
  if (const codec::Node* labels = find_field(metadata, "labels")) {
    job_.metadata.emplace();
    for (const codec::Node& label : labels->children) (*job_.metadata)[label.key] = label.text;
  }
  warn_about_others(find_field(metadata, "annotations"),
                    {"kubectl.kubernetes.io/last-applied-configuration"});
}

// Kubernetes and dkron read the five fields alike.
void CronJobReader::read_schedule(const codec::Node& spec) {
  const codec::Node* schedule = find_field(&spec, "schedule");
  if (schedule == nullptr) return refuse(spec, "spec.schedule is missing");
  job_.timezone = field_text(&spec, "timeZone");
  std::vector<std::string_view> fields = go::fields(schedule->text);
  if (!fields.empty() && (fields[0].starts_with("TZ=") || fields[0].starts_with("CRON_TZ="))) {
    job_.timezone = fields[0].substr(fields[0].find('=') + 1);
    fields.erase(fields.begin());
  }
  const bool is_descriptor = !fields.empty() && fields[0].starts_with('@');
  if (!is_descriptor && fields.size() != 5)
    return refuse(*schedule, "the schedule must have five fields");
  job_.schedule = is_descriptor ? "" : "0";
  for (const std::string_view field : fields)
    job_.schedule.append(job_.schedule.empty() ? "" : " ").append(field);
  if (!job_.timezone.empty() || !conversion_->options().timezone.empty()) return;
  job_.timezone = "UTC";
  conversion_->add_warning(source_of(*schedule),
                           "without timeZone, UTC is assumed; for another zone, use --timezone");
}

void CronJobReader::read_policies(const codec::Node& spec) {
  if (const codec::Node* policy = find_field(&spec, "concurrencyPolicy")) {
    job_.concurrency = ascii_lower(policy->text);
    if (policy->text != "Allow" && policy->text != "Forbid" && policy->text != "Replace")
      refuse(*policy, "concurrencyPolicy must be Allow, Forbid or Replace");
  }
  if (const codec::Node* suspend = find_field(&spec, "suspend")) {
    job_.disabled = suspend->text == "true";
    if (suspend->kind != codec::ValueKind::Boolean) refuse(*suspend, "suspend must be a boolean");
  }
  const auto deadline = number(&spec, "startingDeadlineSeconds");
  job_.missed_runs = {.window = deadline ? Duration(seconds(*deadline)) : kCatchUpWindow};
  // When a run ends, Kubernetes starts the latest time that it blocked, unless that is too late.
  if (job_.concurrency == "forbid" && !deadline) job_.concurrency = "queue";
  if (job_.concurrency == "forbid") {
    conversion_->add_warning(
        source_of(*find_field(&spec, "concurrencyPolicy")),
        "Forbid: a time that is due during a run is skipped, whereas Kubernetes starts it late "
        "within startingDeadlineSeconds; to start it however late, set concurrency to queue");
  }
  const auto successes = number(&spec, "successfulJobsHistoryLimit");
  const auto failures = number(&spec, "failedJobsHistoryLimit");
  if (successes || failures) {
    job_.keep_executions =
        std::clamp(static_cast<std::uint32_t>(successes.value_or(3) + failures.value_or(1)), 1U,
                   model::kKeepExecutionsLimit);
  }
  warn_about_others(
      &spec, {"schedule", "timeZone", "concurrencyPolicy", "suspend", "startingDeadlineSeconds",
              "successfulJobsHistoryLimit", "failedJobsHistoryLimit", "jobTemplate"});
}

void CronJobReader::read_job_spec(const codec::Node& spec) {
  for (const std::string_view key : {"parallelism", "completions"}) {
    if (number(&spec, key).value_or(1) != 1)
      refuse(*find_field(&spec, key), fmt::format("{} must be 1, because a run has one pod", key));
  }
  job_.retries =
      static_cast<std::uint32_t>(number(&spec, "backoffLimit").value_or(kDefaultBackoffLimit));
  if (job_.retries > 0)
    job_.retry_pauses = {.delay = seconds(10), .max_delay = minutes(6), .jitter_percent = 0};
  job_.max_run_time = seconds(number(&spec, "activeDeadlineSeconds").value_or(0));
  warn_about_others(
      &spec, {"parallelism", "completions", "backoffLimit", "activeDeadlineSeconds", "template"});
}

void CronJobReader::read_pod(const codec::Node& pod) {
  const codec::Node* spec = find_field(&pod, "spec");
  settings_["kill_grace"] = fmt::format(
      "{}s", number(spec, "terminationGracePeriodSeconds").value_or(kDefaultGraceSeconds));
  if (field_text(spec, "restartPolicy") == "OnFailure") {
    conversion_->add_warning(source_of(*find_field(spec, "restartPolicy")),
                             "restartPolicy OnFailure: each retry gets a new pod");
  }
  for (const std::string_view list : {"initContainers", "containers"}) {
    if (const codec::Node* containers = find_field(spec, list)) {
      for (const codec::Node& container : containers->children) check_container(container);
    }
  }
  // The executor sets these two itself.
  codec::Node kept = pod;
  std::erase_if(std::ranges::find(kept.children, "spec", &codec::Node::key)->children,
                [](const codec::Node& field) {
                  return field.key == "restartPolicy" ||
                         field.key == "terminationGracePeriodSeconds";
                });
  settings_["template"] = to_indented_json(kept);
}

// Finds what the API server would refuse at every run, as in a patch or an unrendered template.
void CronJobReader::check_container(const codec::Node& container) {
  for (const std::string_view key : {"name", "image"}) {
    check_filled_in(&container, key);
    if (field_text(&container, key).empty())
      refuse(container, fmt::format("a container has no {}; convert the complete manifest", key));
  }
  for (const std::string_view key : {"command", "args", "env"}) {
    const codec::Node* list = find_field(&container, key);
    if (list == nullptr) continue;
    if (list->kind != codec::ValueKind::List) refuse(*list, fmt::format("{} must be a list", key));
    for (const codec::Node& item : list->children) {
      const codec::Node* value = key == "env" ? find_field(&item, "value") : &item;
      if (value != nullptr && value->kind != codec::ValueKind::String)
        refuse(*value, fmt::format("{}: Kubernetes needs a string here; add quotes", key));
    }
  }
}

void CronJobReader::check_filled_in(const codec::Node* map, std::string_view key) {
  const codec::Node* field = find_field(map, key);
  if (field == nullptr ||
      (field->children.empty() && field->text.find_first_of("{}$<> ") == std::string::npos))
    return;
  refuse(*field, fmt::format("{} is a placeholder; render the manifest first, for example with "
                             "`helm template` or `envsubst`",
                             key));
}

std::optional<int> CronJobReader::number(const codec::Node* map, std::string_view key) {
  const codec::Node* field = find_field(map, key);
  if (field == nullptr) return std::nullopt;
  const auto value = read_number(field->text);
  if (value) return *value;
  refuse(*field, fmt::format("{}: {} of up to nine digits", key, value.error().message));
  return std::nullopt;
}

void CronJobReader::warn_about_others(const codec::Node* map,
                                      std::initializer_list<std::string_view> known) {
  if (map == nullptr) return;
  for (const codec::Node& field : map->children) {
    if (!std::ranges::contains(known, field.key))
      conversion_->add_warning(source_of(field), go::quote(field.key) + " is not converted");
  }
}

// The items of a CronJobList have no kind of their own.
void convert_manifest(const std::string& file, const codec::Node& node, std::string kind,
                      Conversion* conversion) {
  if (const std::string own = field_text(&node, "kind"); !own.empty()) kind = own;
  const Source source{file, node.position.line};
  if (node.kind == codec::ValueKind::List || kind == "List" || kind == "CronJobList") {
    const bool is_array = node.kind == codec::ValueKind::List;
    const codec::Node* items = is_array ? &node : find_field(&node, "items");
    if (!is_array) kind.resize(kind.size() - 4);
    if (items == nullptr) return;
    for (const codec::Node& item : items->children) convert_manifest(file, item, kind, conversion);
  } else if (kind == "CronJob") {
    CronJobReader(file, conversion).convert(node);
  } else if (find_field(find_field(&node, "spec"), "jobTemplate") != nullptr && !kind.empty()) {
    conversion->add_error(source, "the kind is " + go::quote(kind) + "; did you mean CronJob?");
  } else if (kind.empty()) {
    conversion->add_error(source, "expected a manifest with the field kind");
  } else {
    conversion->add_warning(source, "the kind " + go::quote(kind) + " is not converted");
  }
}

// The line of the first action of a Helm template, or 0. Braces alone prove nothing, because a
// rendered manifest can pass a Go template to a program, as in `docker ps --format {{.ID}}`.
std::size_t find_helm_action(std::string_view text, bool is_valid_yaml) {
  static constexpr std::string_view kHelmWords[] = {".Values",        ".Release.",  ".Chart.",
                                                    ".Capabilities.", "include \"", "toYaml "};
  const std::vector<std::string_view> lines = split_at(text, '\n');
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const std::size_t open = lines[i].find("{{");
    if (open == text.npos || go::trim_space(lines[i]).starts_with('#')) continue;
    const auto is_used = [&](std::string_view word) {
      return lines[i].find(word, open) != text.npos;
    };
    const std::string_view before = go::trim_space(lines[i].substr(0, open));
    const bool is_structure = before.empty() || before.ends_with(':');
    if (std::ranges::any_of(kHelmWords, is_used) ||
        (!is_valid_yaml && is_structure && is_used("}}")))
      return i + 1;
  }
  return 0;
}

}  // namespace

void convert_cron_jobs(const InputFile& file, Conversion* conversion) {
  const auto text = conversion->decode(file);
  if (!text) return;
  if (const auto position = find_invalid_utf8(*text)) {
    return conversion->add_error({file.name, position->line},
                                 "invalid character; save the file as UTF-8");
  }
  const bool may_be_json = model::looks_like_json(*text);
  auto documents =
      codec::read_documents(may_be_json ? codec::Format::Json : codec::Format::Yaml, *text);
  if (may_be_json && (!documents || documents->late_error) && !file.name.ends_with(".json"))
    documents = codec::read_documents(codec::Format::Yaml, *text);
  // Helm marks its output, in which a ConfigMap may still hold such text.
  const bool is_rendered = text->find("\n# Source: ") != text->npos;
  if (const std::size_t line = find_helm_action(*text, documents && !documents->late_error);
      line != 0 && !is_rendered) {
    return conversion->add_error({file.name, line},
                                 "this is a Helm template; render it first: `helm template CHART | "
                                 "dkron job convert --from kubernetes -`");
  }
  if (!documents) return conversion->add_error({file.name, 0}, documents.error().message);
  if (documents->late_error) conversion->add_error({file.name, 0}, documents->late_error->message);
  for (const std::string& warning : documents->warnings.all())
    conversion->add_warning({file.name, 0}, warning);
  for (codec::Node& root : documents->roots) {
    resolve_types(&root);
    convert_manifest(file.name, root, "", conversion);
  }
}

}  // namespace dkron::jobfile
