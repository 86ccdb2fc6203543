// The settings and checks of the ecs executor.
#include <utility>

#include "extensions/executor/container_settings.h"
#include "extensions/executor/containers.h"
#include "extensions/executor/ecs/ecs_task.h"

namespace dkron::executor {
namespace {

std::vector<Setting> ecs_settings() {
  using enum Setting::Type;
  using enum Setting::Use;
  return {
      {"taskdefName", "Task definition", Text, Common,
       "The family, FAMILY:REVISION or ARN of a task definition. Set this or taskdefBody.", "",
       false, "taskDefinition"},
      {"taskdefBody", "Task definition as JSON", MultilineText, Rare,
       "A task definition that is registered for each attempt, and deregistered after it."},
      {"cluster", "Cluster", Text, Common, "The name or ARN of the cluster.", "default"},
      {"region", "Region", Text, Common,
       "The AWS region. The default is the node's AWS_REGION, or the region of its instance."},
      {"service", "Container", Text, Rare,
       "The container that gets the overrides and provides the result. The default is the first "
       "essential one.",
       "", false, "container"},
      {"overrides", "Command", Text, Common,
       "Replaces the container's command. Separate the words with commas, as in echo,\"a, b\".", "",
       false, "command"},
      {"fargate", "Use Fargate", Text, Common, "Set it to yes to use the launch type FARGATE.",
       "no"},
      {"subnet", "Subnets", Text, Common,
       "Subnet IDs, separated by commas. Required for Fargate and the awsvpc network mode."},
      {"securityGroup", "Security groups", Text, Rare, "Security group IDs, separated by commas."},
      {"assignPublicIp", "Public IP address", Text, Rare,
       "Set it to yes if a Fargate task in a public subnet must reach the internet.", "no"},
      {"logGroup", "Log group", Text, Rare,
       "The CloudWatch log group for containers in taskdefBody that have no logConfiguration. The "
       "output is always read from the group that the task definition names."},
      {"roleArn", "Role", Text, Rare, "An IAM role that the node assumes for this job."},
      {"maxAttempts", "Time limit in polls", Integer, Rare,
       "A time limit in units of 6 seconds. The default applies only if timeout is not set.",
       "2000"},
      {"enableExecuteCommand", "Allow ECS Exec", Text, Rare, "Set it to yes to enable ECS Exec.",
       "no"},
      {"propagateTags", "Propagate tags", Text, Rare,
       "Where the task's tags come from: TASK_DEFINITION, SERVICE or NONE."},
  };
}

Result<RemotePlan> plan_ecs_run(const RunContext& context, const Handle* adopted,
                                const std::shared_ptr<AwsIdentities>& identities) {
  auto target = read_ecs_target(context);
  if (!target) return fail(target.error());
  std::optional<EcsLaunch> launch;
  if (adopted == nullptr) {
    auto read = read_ecs_launch(context, *target);
    if (!read) return fail(read.error());
    launch = std::move(*read);
  }
  auto rules = read_ecs_rules(context.config);
  if (!rules) return fail(rules.error());
  AwsApi api(identities, target->identity);
  return RemotePlan{make_ecs_task(std::move(api), std::move(*target), std::move(launch),
                                  adopted == nullptr ? "" : adopted->token),
                    std::move(*rules)};
}

}  // namespace

Descriptor ecs_descriptor(TaskLoop& loop) {
  const auto make = [&loop] {
    return make_remote_executor(loop, {.name = "ecs",
                                       .noun = "task",
                                       .plan =
                                           [identities = std::make_shared<AwsIdentities>()](
                                               const RunContext& context, const Handle* adopted) {
                                             return plan_ecs_run(context, adopted, identities);
                                           },
                                       .config_to_keep = keep_ecs_settings});
  };
  return make_container_descriptor(
      {.name = "ecs", .make = make, .settings = ecs_settings()}, [](const RunContext& context) {
        return plan_ecs_run(context, nullptr, nullptr).transform([](const RemotePlan&) {});
      });
}

}  // namespace dkron::executor
