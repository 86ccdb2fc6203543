#include "extensions/executor/ecs/ecs_definition.h"

#include <boost/json.hpp>

#include "lib/base/text/go_text.h"
#include "lib/cloud/aws_service.h"
#include "lib/codec/json_fields.h"

namespace dkron::executor {
namespace {

const boost::json::object* first_essential_container(const boost::json::object* definition) {
  const boost::json::array* containers = codec::find_array(definition, "containerDefinitions");
  if (containers == nullptr) return nullptr;
  for (const boost::json::value& entry : *containers) {
    const boost::json::object* container = entry.if_object();
    // A log router is essential too, but does not do the task's work.
    if (container == nullptr || container->contains("firelensConfiguration")) continue;
    const boost::json::value* essential = container->if_contains("essential");
    if (essential == nullptr || *essential != false) return container;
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
