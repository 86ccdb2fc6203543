#include "extensions/executor/ecs/ecs_plan.h"

#include <re2/re2.h>

#include <algorithm>
#include <boost/json.hpp>
#include <utility>
#include <vector>

#include "extensions/executor/container_settings.h"
#include "lib/base/text/go_text.h"
#include "lib/cloud/aws_service.h"
#include "lib/codec/json_fields.h"

namespace dkron::executor {
namespace {

// Dkron Pro polls a task at this interval, up to maxAttempts times.
constexpr Duration kProPollInterval = seconds(6);
constexpr std::int64_t kDefaultPolls = 2000;
constexpr std::int64_t kPollLimit = 5'000'000;
// ECS gives a container up to two minutes to stop, and then removes its network interface.
constexpr Duration kEcsStopLimit = seconds(240);

// Words are separated by commas. Double quotes protect commas, and are doubled inside them.
Result<std::vector<std::string>> split_command_override(std::string_view text) {
  static const RE2 kWord(R"re((?: *"((?:[^"]|"")*)" *|( *(?:[^", ][^,]*)?))(,|$))re", RE2::Latin1);
  std::vector<std::string> words;
  re2::StringPiece rest(text.data(), text.size());
  for (std::string separator = text.empty() ? "" : ","; !separator.empty();) {
    std::string quoted;
    std::string plain;
    if (!RE2::Consume(&rest, kWord, &quoted, &plain, &separator))
      return invalid(R"(overrides: use words separated by commas, such as echo,"a, b")");
    RE2::GlobalReplace(&quoted, "\"\"", "\"");
    words.push_back(quoted + plain);
    if (words.size() > kContainerListLimit) return invalid("overrides: list at most 256 words");
  }
  return words;
}

Result<void> add_task_overrides(const RunContext& context, boost::json::object* overrides) {
  auto command = split_command_override(find_value(context.config, "overrides"));
  if (!command) return fail(command.error());
  if (context.inputs != nullptr)
    command->insert(command->end(), context.inputs->args.begin(), context.inputs->args.end());
  if (!command->empty()) (*overrides)["command"] = boost::json::value_from(*command);
  const auto environment = container_environment(context);
  if (!environment) return fail(environment.error());
  boost::json::array& variables = (*overrides)["environment"].emplace_array();
  for (const std::string_view entry : *environment) {
    const std::size_t end = entry.find('=');
    variables.emplace_back(
        boost::json::object{{"name", entry.substr(0, end)}, {"value", entry.substr(end + 1)}});
  }
  return {};
}

Result<void> add_task_network(const Config& config, boost::json::object* request) {
  const auto is_fargate = read_yes_or_no(config, "fargate");
  if (!is_fargate) return fail(is_fargate.error());
  if (*is_fargate) (*request)["launchType"] = "FARGATE";
  const auto has_public_ip = read_yes_or_no(config, "assignPublicIp");
  if (!has_public_ip) return fail(has_public_ip.error());
  const auto subnets = read_list(config, "subnet");
  if (!subnets) return fail(subnets.error());
  const auto groups = read_list(config, "securityGroup");
  if (!groups) return fail(groups.error());
  if (subnets->empty()) {
    if (!*is_fargate && !*has_public_ip && groups->empty()) return {};
    return invalid("subnet is required with fargate, securityGroup or assignPublicIp");
  }
  boost::json::object network{{"subnets", boost::json::value_from(*subnets)},
                              {"assignPublicIp", *has_public_ip ? "ENABLED" : "DISABLED"}};
  if (!groups->empty()) network["securityGroups"] = boost::json::value_from(*groups);
  (*request)["networkConfiguration"].emplace_object()["awsvpcConfiguration"] = std::move(network);
  return {};
}

Result<void> add_task_options(const Config& config, boost::json::object* request) {
  const auto allows_exec = read_yes_or_no(config, "enableExecuteCommand");
  if (!allows_exec) return fail(allows_exec.error());
  if (*allows_exec) (*request)["enableExecuteCommand"] = true;
  const std::string_view source = find_value(config, "propagateTags");
  if (source.empty()) return {};
  if (source != "TASK_DEFINITION" && source != "SERVICE" && source != "NONE")
    return invalid("propagateTags: use TASK_DEFINITION, SERVICE or NONE");
  (*request)["propagateTags"] = source;
  return {};
}

Result<void> read_task_definition(const Config& config, EcsLaunch* launch) {
  launch->definition_name = go::trim_space(find_value(config, "taskdefName"));
  const std::string_view body = find_value(config, "taskdefBody");
  if (launch->definition_name.empty() == body.empty())
    return invalid("set either taskdefName or taskdefBody");
  if (body.empty()) return {};
  launch->definition = codec::parse_object(body);
  const boost::json::object* definition = launch->definition ? &*launch->definition : nullptr;
  if (codec::find_array(definition, "containerDefinitions") != nullptr &&
      !codec::find_text(definition, "family").empty())
    return {};
  return invalid("taskdefBody: use a JSON object with the fields family and containerDefinitions");
}

}  // namespace

Result<EcsTarget> read_ecs_target(const RunContext& context) {
  const auto setting = [&context](std::string_view key) {
    return std::string(go::trim_space(find_value(context.config, key)));
  };
  EcsTarget target{{setting("region"), setting("roleArn")},
                   setting("cluster"),
                   setting("service"),
                   setting("logGroup"),
                   "dkron-" + attempt_id(context),
                   setting("taskdefName").empty()};
  if (target.cluster.empty()) target.cluster = "default";
  if (!cloud::is_aws_region(target.identity.region))
    return invalid("region: use a name such as eu-west-1");
  if (!target.identity.role_arn.empty() && !target.identity.role_arn.starts_with("arn:"))
    return invalid("roleArn: use an ARN such as arn:aws:iam::123456789012:role/jobs");
  return target;
}

Result<RemoteRules> read_ecs_rules(const Config& config) {
  auto rules = read_remote_rules(config);
  if (!rules) return rules;
  rules->stop_limit = kEcsStopLimit;
  const std::string_view text = find_value(config, "maxAttempts");
  if (text.empty() && rules->timeout > Duration(0)) return rules;
  const std::int64_t polls = text.empty() ? kDefaultPolls : go::parse_int(text).value_or(0);
  if (polls < 1 || polls > kPollLimit)
    return invalid("maxAttempts: use a whole number from 1 to 5000000");
  const Duration limit = kProPollInterval * polls;
  rules->timeout = rules->timeout > Duration(0) ? std::min(rules->timeout, limit) : limit;
  return rules;
}

Result<EcsLaunch> read_ecs_launch(const RunContext& context, const EcsTarget& target) {
  EcsLaunch launch;
  launch.request = {{"cluster", target.cluster},
                    {"count", 1},
                    {"startedBy", target.started_by},
                    {"clientToken", target.started_by}};
  const auto read =
      read_task_definition(context.config, &launch)
          .and_then([&] { return add_task_overrides(context, &launch.overrides); })
          .and_then([&] { return add_task_network(context.config, &launch.request); })
          .and_then([&] { return add_task_options(context.config, &launch.request); });
  if (!read) return fail(read.error());
  return launch;
}

Config keep_ecs_settings(const Config& config) {
  return keep_settings(config, {"taskdefName", "region", "roleArn", "cluster", "service",
                                "logGroup", "maxAttempts"});
}

}  // namespace dkron::executor
