#include "extensions/executor/secret_settings.h"

#include "domain/model/jobs/job_size.h"
#include "lib/base/text/go_text.h"

namespace dkron::executor {

Result<void> check_secret_targets(const Descriptor& descriptor, const model::JobSecrets& secrets) {
  if (!secrets.env.empty() && !descriptor.capabilities.passes_environment) {
    return invalid("secrets.env: the " + descriptor.name +
                   " executor has no environment variables; use secrets.config");
  }
  if (descriptor.secret_examples.contains(kAnySetting)) return {};
  for (const auto& [key, name] : secrets.config) {
    if (descriptor.secret_examples.contains(key)) continue;
    std::string text = "secrets.config: the " + descriptor.name + " executor cannot take " +
                       go::quote(key) + " from a secret";
    const char* separator = "; it can take ";
    for (const auto& [setting, example] : descriptor.secret_examples)
      text.append(std::exchange(separator, ", ")).append(setting);
    return invalid(std::move(text));
  }
  return {};
}

const Config& config_with_examples(const Registry& registry, const model::Job& job, Config* copy) {
  if (job.executor_config && job.secrets.config.empty()) return *job.executor_config;
  Config& config = *copy;
  config = job.executor_config.value_or(Config());
  const Descriptor* descriptor = registry.find(job.executor);
  if (descriptor == nullptr) return config;
  for (const auto& [key, example] : descriptor->secret_examples) {
    if (job.secrets.config.contains(key)) config[key] = example;
  }
  return config;
}

Result<void> check_job_settings(const Registry& registry, const model::Job& job) {
  const Descriptor* executor = registry.find(job.executor);
  if (executor == nullptr) return {};
  if (auto valid = check_secret_targets(*executor, job.secrets); !valid) return valid;
  Config copy;
  auto config = executor->validate(config_with_examples(registry, job, &copy));
  if (!config || job.inputs.empty()) return config;
  model::RunInputs inputs;
  for (const auto& [name, input] : job.inputs) inputs.env[name] = input.default_value.value_or("");
  return executor->check_inputs(inputs);
}

bool is_quick_to_check(const Registry& registry, const model::Job& job) {
  const Descriptor* executor = registry.find(job.executor);
  const Config none;
  const Config& config = job.executor_config ? *job.executor_config : none;
  return model::is_roughly_within(job, kQuickCheckLimitBytes) &&
         (executor == nullptr || executor->has_linear_checks(config));
}

Result<SecretValues> resolve_secrets(const model::JobSecrets& references,
                                     const model::RunSecrets& secrets) {
  if (!secrets.error.empty()) return fail(ErrorCode::NotFound, secrets.error);
  for (const std::string& name : model::secret_names(references)) {
    if (!secrets.values.contains(name))
      return fail(ErrorCode::NotFound, "the leader did not send secret " + go::quote(name));
  }
  SecretValues values;
  for (const auto& [variable, name] : references.env)
    values.env[variable] = secrets.values.at(name);
  for (const auto& [key, name] : references.config) values.config[key] = secrets.values.at(name);
  return values;
}

}  // namespace dkron::executor
