#include "core/needs/former_defaults.h"

#include <algorithm>

#include "extensions/executor/config_text.h"
#include "extensions/executor/run_environment.h"
#include "extensions/executor/shell/pipefail.h"
#include "extensions/executor/shell/shell_words.h"
#include "lib/base/text/go_text.h"

namespace dkron::needs {
namespace {

void need_current_node(const char* what, Strength strength, Needs* needs) {
  needs->push_back({what, strength, false, state::kSafeDefaultsVersion});
}

void add_shell_default_needs(const model::Job& job, const model::StringMap& config, Needs* needs) {
  using executor::find_value;
  if (job.secrets.config.contains("command") && find_value(config, "pipefail") == "true")
    need_current_node("pipefail in a secret command", Strength::Preferred, needs);
  const bool may_be_cut = !job.dropped_setting.empty();
  const bool may_set_path = find_value(config, "env").contains("PATH");
  if ((!may_be_cut && !may_set_path) || go::parse_bool(find_value(config, "shell")).value_or(false))
    return;
  const auto split = executor::split_shell_words(find_value(config, "command"));
  if (!split || split->words.empty()) return;
  if (split->drops_command)
    need_current_node("failing a command that would be cut", Strength::Required, needs);
  const auto env = executor::parse_env(find_value(config, "env"));
  if (env && !split->words.front().contains('/') &&
      std::ranges::any_of(*env, [](const std::string& one) { return one.starts_with("PATH="); }))
    need_current_node("searching the job's PATH", Strength::Preferred, needs);
}

}  // namespace

void spell_out_executor_defaults(model::Job* job) {
  if (job->has_former_defaults || !job->executor_config) return;
  model::StringMap& config = *job->executor_config;
  if (model::accepts_any_http_status(*job)) config["expectCode"] = "2xx";
  if (job->executor == "shell" && executor::needs_pipefail(config))
    config["command"] = executor::with_pipefail(config["command"]);
  if (job->executor == "rabbitmq" && config["message.delivery_mode"].empty())
    config["message.delivery_mode"] = "2";
}

void add_default_needs(const model::Job& job, const model::StringMap& config, Needs* needs) {
  if (job.has_former_defaults) return;
  if (job.executor == "shell") add_shell_default_needs(job, config, needs);
  if (job.executor != "http") return;
  const std::string_view method = executor::find_value(config, "method");
  if (!method.empty() && method != "GET" && method != "HEAD")
    need_current_node("failing a redirected request", Strength::Preferred, needs);
  if (config.contains("tlsRootCAsFile") && !config.at("tlsRootCAsFile").empty())
    need_current_node("failing without its tlsRootCAsFile", Strength::Preferred, needs);
}

}  // namespace dkron::needs
