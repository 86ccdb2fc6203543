#include "extensions/executor/ecs/ecs_definition.h"

#include <boost/json.hpp>

#include "lib/base/text/go_text.h"
#include "lib/cloud/aws_service.h"
#include "lib/codec/json_fields.h"

namespace dkron::executor {
namespace {

std::vector<const boost::json::object*> essential_containers(
    const boost::json::object* definition) {
  std::vector<const boost::json::object*> found;
  const boost::json::array* containers = codec::find_array(definition, "containerDefinitions");
  if (containers == nullptr) return found;
  for (const boost::json::value& entry : *containers) {
    const boost::json::object* container = entry.if_object();
    if (container == nullptr) continue;
    const boost::json::value* essential = container->if_contains("essential");
    if (essential == nullptr || *essential != false) found.push_back(container);
  }
  return found;
}

const boost::json::object* first_essential_container(const boost::json::object* definition) {
  for (const boost::json::object* container : essential_containers(definition)) {
    // A log router is essential too, but does not do the task's work.
    if (!container->contains("firelensConfiguration")) return container;
  }
  return nullptr;
}

}  // namespace

Result<WatchedContainer> find_watched_container(const boost::json::object* definition,
                                                const EcsTarget& target) {
  const boost::json::object* container =
      target.container.empty()
          ? first_essential_container(definition)
          : codec::find_item(definition, "containerDefinitions", "name", target.container);
  if (container == nullptr) {
    return invalid(target.container.empty() ? "the task definition has no essential container"
                                            : "service: the task definition has no container " +
                                                  go::quote(target.container));
  }
  const boost::json::object* log = codec::find_object(container, "logConfiguration");
  const boost::json::object* options = codec::find_text(log, "logDriver") == "awslogs"
                                           ? codec::find_object(log, "options")
                                           : nullptr;
  WatchedContainer watched{std::string(codec::find_text(container, "name")),
                           std::string(codec::find_text(options, "awslogs-group")),
                           std::string(codec::find_text(options, "awslogs-region")),
                           std::string(codec::find_text(options, "awslogs-stream-prefix"))};
  for (const boost::json::object* other : essential_containers(definition)) {
    if (other != container) watched.depends_on.emplace_back(codec::find_text(other, "name"));
  }
  if (cloud::is_aws_region(watched.log_region)) return watched;
  return invalid("the task definition has an invalid awslogs-region");
}

void add_log_configuration(const std::string& group, const std::string& region,
                           boost::json::object* definition) {
  boost::json::array* containers = (*definition)["containerDefinitions"].if_array();
  if (containers == nullptr) return;
  const boost::json::object options{
      {"awslogs-group", group}, {"awslogs-region", region}, {"awslogs-stream-prefix", "dkron"}};
  for (boost::json::value& entry : *containers) {
    if (boost::json::object* container = entry.if_object()) {
      container->emplace("logConfiguration",
                         boost::json::object{{"logDriver", "awslogs"}, {"options", options}});
    }
  }
}

}  // namespace dkron::executor
