#include "roles/node/run_context.h"

namespace dkron::node {

executor::RunContext make_run_context(const RunOrder& order) {
  executor::RunContext context;
  context.job_name = order.job_name;
  context.group = order.key.group;
  context.attempt = order.key.attempt;
  context.fence = order.fence;
  context.target_number = order.origin.target_number;
  context.scheduled_at = order.scheduled_at;
  context.config = order.config;
  context.secrets = order.secrets.value_or(executor::SecretValues());
  for (const auto& [setting, value] : context.secrets.config) context.config[setting] = value;
  context.has_former_defaults = order.has_former_defaults;
  context.inputs = order.inputs;
  context.pipeline = order.pipeline;
  context.keeps_streams = !order.outputs.empty();
  return context;
}

}  // namespace dkron::node
