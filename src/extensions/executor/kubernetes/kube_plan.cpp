#include "extensions/executor/kubernetes/kube_plan.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <boost/json.hpp>
#include <utility>

#include "extensions/executor/builtin.h"
#include "extensions/executor/container_settings.h"
#include "extensions/executor/kubernetes/pod_state.h"
#include "lib/base/checksum.h"
#include "lib/base/text/ascii.h"
#include "lib/base/try.h"
#include "lib/codec/json_fields.h"

namespace dkron::executor {
namespace {

constexpr std::size_t kJobInKubeNameBytes = 20;
constexpr Duration kDefaultPodStartLimit = minutes(5);
// Kubernetes enforces the timeout this much later, in case the node is down.
constexpr Duration kKubeDeadlineMargin = minutes(1);
// Kubernetes deletes a finished Job that its node never came back for.
constexpr std::int64_t kFinishedJobSeconds = 604'800;

boost::json::object& child_object(boost::json::object& parent, std::string_view key) {
  boost::json::value& child = parent[key];
  return child.is_object() ? child.get_object() : child.emplace_object();
}

boost::json::array& child_array(boost::json::object& parent, std::string_view key) {
  boost::json::value& child = parent[key];
  return child.is_array() ? child.get_array() : child.emplace_array();
}

// Kubernetes would replace $(NAME) with a variable, and $$ with $.
std::string escape_for_kube(std::string text) {
  RE2::GlobalReplace(&text, R"(\$)", "$$");
  return text;
}

Result<void> add_pod_program(const RunContext& context, boost::json::object& container) {
  for (const char* key : {"command", "args"}) {
    DK_ASSIGN(const auto words, read_container_words(context.config, key));
    if (!words.empty()) container[key].emplace_array();
    for (const std::string& word : words)
      child_array(container, key).emplace_back(escape_for_kube(word));
  }
  if (context.inputs != nullptr) {
    for (const std::string& word : context.inputs->args)
      child_array(container, "args").emplace_back(escape_for_kube(word));
  }
  DK_ASSIGN(const auto environment, container_environment(context));
  for (const std::string& entry : environment) {
    const std::size_t end = entry.find('=');
    child_array(container, "env")
        .emplace_back(boost::json::object{{"name", entry.substr(0, end)},
                                          {"value", escape_for_kube(entry.substr(end + 1))}});
  }
  return {};
}

Result<void> add_pod_resources(const Config& config, boost::json::object& container) {
  static const RE2 kQuantity(R"([0-9]{1,15}(\.[0-9]{1,9})?(m|k|[MGT]|[KMGT]i)?)");
  for (const std::string key : {"cpu", "memory"}) {
    const std::string value(find_value(config, key));
    if (value.empty()) continue;
    // To Kubernetes, a memory of 512m is half a byte.
    if (!RE2::FullMatch(value, kQuantity) || (key == "memory" && value.ends_with('m')))
      return invalid(key + ": use a quantity such as " + (key == "cpu" ? "2 or 500m" : "512Mi"));
    boost::json::object& resources = child_object(container, "resources");
    child_object(resources, "requests")[key] = value;
    if (key == "memory") child_object(resources, "limits")[key] = value;
  }
  return {};
}

Result<boost::json::object> make_pod_template(const RunContext& context,
                                              const KubeIdentity& identity) {
  const Config& config = context.config;
  const std::string_view text = find_value(config, "template");
  auto pod = codec::parse_object(text.empty() ? R"({"spec": {}})" : text);
  if (!pod || codec::find_object(&*pod, "spec") == nullptr)
    return invalid("template: use a JSON object with the field spec");
  boost::json::value& containers =
      child_object(*pod, "spec")
          .emplace("containers", boost::json::array(1, boost::json::object()))
          .first->value();
  if (!containers.is_array() || containers.get_array().empty() ||
      !containers.get_array().front().is_object())
    return invalid("template: spec.containers must be a list of objects");
  boost::json::object& container = containers.get_array().front().get_object();
  container.emplace("name", "job");
  if (const std::string_view image = find_value(config, "image"); !image.empty())
    container["image"] = image;
  if (codec::find_text(&container, "image").empty()) return invalid("image is empty");
  DK_TRY(add_pod_program(context, container).and_then([&] {
    return add_pod_resources(config, container);
  }));
  const std::string name(codec::find_text(&container, "name"));

  boost::json::object& spec = child_object(*pod, "spec");
  if (spec.emplace("restartPolicy", "Never").first->value() != "Never")
    return invalid("template: restartPolicy must be Never; use the job's retries instead");
  if (const std::string_view account = find_value(config, "serviceAccount"); !account.empty())
    spec["serviceAccountName"] = account;
  const std::int64_t grace = std::chrono::ceil<seconds>(identity.kill_grace).count();
  if (spec.emplace("terminationGracePeriodSeconds", grace).first->value() != grace)
    return invalid("template: remove terminationGracePeriodSeconds, and set kill_grace instead");
  boost::json::object& metadata = child_object(*pod, "metadata");
  child_object(metadata, "labels")[kPodAttemptLabel] = identity.attempt_id;
  child_object(metadata, "labels")[kPodNodeLabel] = identity.node_id;
  child_object(metadata, "annotations")[kPodContainerAnnotation] = name;
  return std::move(*pod);
}

}  // namespace

Result<KubeIdentity> read_kube_identity(const RunContext& context) {
  static const RE2 kNamespace("([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)?");
  static const RE2 kNotInName("[^a-z0-9]", RE2::Latin1);
  DK_ASSIGN(const auto start_timeout,
            read_duration(context.config, "start_timeout", kDefaultPodStartLimit));
  DK_ASSIGN(const auto grace, read_duration(context.config, "kill_grace", kCancelGrace));
  KubeTarget target{std::string(find_value(context.config, "context")),
                    std::string(find_value(context.config, "namespace"))};
  if (!RE2::FullMatch(target.name_space, kNamespace))
    return invalid("namespace: use up to 63 lowercase letters, digits or hyphens");
  std::string job = ascii_lower(context.job_name.substr(0, kJobInKubeNameBytes));
  RE2::GlobalReplace(&job, kNotInName, "-");
  const std::string id = attempt_id(context);
  return KubeIdentity{std::move(target),
                      fmt::format("dkron-{}-{}", job, id),
                      id,
                      fmt::format("{:016x}", checksum64(context.node_name)),
                      start_timeout,
                      grace};
}

Result<std::string> make_kube_job(const RunContext& context, const KubeIdentity& identity,
                                  Duration timeout) {
  DK_ASSIGN(auto pod, make_pod_template(context, identity));
  boost::json::object job{{"apiVersion", "batch/v1"}, {"kind", "Job"}};
  boost::json::object& metadata = child_object(job, "metadata");
  metadata["name"] = identity.name;
  metadata["annotations"] = boost::json::object{{"dkron.io/job", context.job_name},
                                                {"dkron.io/node", context.node_name},
                                                {"dkron.io/group", std::to_string(context.group)}};
  boost::json::object& spec = child_object(job, "spec");
  spec["backoffLimit"] = 0;
  spec["ttlSecondsAfterFinished"] = kFinishedJobSeconds;
  if (timeout > Duration(0))
    spec["activeDeadlineSeconds"] =
        std::chrono::ceil<seconds>(timeout + kKubeDeadlineMargin).count();
  spec["template"] = std::move(pod);
  return boost::json::serialize(job);
}

}  // namespace dkron::executor
