#include "extensions/executor/run_environment.h"

#include <boost/json.hpp>
#include <boost/unordered/unordered_flat_set.hpp>
#include <utility>

#include "extensions/executor/broker_settings.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"

namespace dkron::executor {
namespace {

Result<std::vector<std::string>> read_env_list(const boost::json::array& list) {
  std::vector<std::string> entries;
  for (const boost::json::value& entry : list) {
    if (!entry.is_string()) return invalid("env: the entries of the JSON list must be NAME=value");
    entries.emplace_back(entry.get_string());
  }
  return entries;
}

void add_input_variables(const RunContext& context, bool are_fallbacks,
                         std::vector<std::string>* entries) {
  if (context.inputs == nullptr) return;
  for (const auto& [name, value] : context.inputs->env) {
    const bool is_fallback = context.pipeline && context.pipeline->fallback_inputs.contains(name);
    if (is_fallback == are_fallbacks) entries->emplace_back(name).append("=").append(value);
  }
}

}  // namespace

Result<std::vector<std::string>> parse_env(std::string_view text) {
  std::vector<std::string> entries;
  if (text.starts_with('{')) {
    boost::system::error_code error;
    const boost::json::value value = boost::json::parse({text.data(), text.size()}, error);
    if (error || !value.is_object()) return invalid("env: invalid JSON object");
    for (const auto& member : value.get_object()) {
      if (!member.value().is_string())
        return invalid("env: the values of the JSON object must be strings");
      entries.push_back(std::string(member.key()) + "=" + std::string(member.value().get_string()));
    }
    return entries;
  }
  if (text.starts_with('[')) {
    boost::system::error_code error;
    const boost::json::value value = boost::json::parse({text.data(), text.size()}, error);
    if (!error) return read_env_list(value.get_array());
  }
  return split_nonempty(text, ',');
}

std::vector<std::string> make_environment(const std::vector<std::string>& inherited,
                                          const std::vector<std::string>& own,
                                          const RunContext& context) {
  std::vector<std::string> entries;
  entries.reserve(inherited.size() + own.size() + 9);
  add_input_variables(context, true, &entries);
  entries.insert(entries.end(), inherited.begin(), inherited.end());
  entries.insert(entries.end(), own.begin(), own.end());
  entries.push_back("ENV_JOB_NAME=" + context.job_name);
  entries.push_back("DKRON_JOB_NAME=" + context.job_name);
  entries.push_back("DKRON_EXECUTION_ID=" + context.execution_id);
  entries.push_back("DKRON_EXECUTION_GROUP=" + std::to_string(context.group));
  entries.push_back("DKRON_RUN_ID=" + deduplication_key(context));
  entries.push_back("DKRON_ATTEMPT=" + std::to_string(context.attempt));
  entries.push_back("DKRON_FENCE=" + std::to_string(context.fence));
  entries.push_back("DKRON_NODE_NAME=" + context.node_name);
  add_input_variables(context, false, &entries);
  for (const auto& [name, value] : context.secrets.env)
    entries.emplace_back(name).append("=").append(value);
  if (!context.scheduled_at.is_zero()) {
    entries.push_back("DKRON_SCHEDULED_AT=" + format_rfc3339(context.scheduled_at));
  }
  if (const auto& pipeline = context.pipeline) {
    if (!pipeline->scheduled_at.is_zero())
      entries.push_back("DKRON_PIPELINE_SCHEDULED_AT=" + format_rfc3339(pipeline->scheduled_at));
    for (const auto& [name, value] : pipeline->values)
      entries.emplace_back("DKRON_VALUE_").append(name).append("=").append(value);
  }
  return merge_environment(std::move(entries));
}

std::vector<std::string> merge_environment(std::vector<std::string> entries) {
  // Views stay valid: moving the vector's strings happens only after the last look.
  boost::unordered_flat_set<std::string_view> seen(entries.size());
  std::vector<std::size_t> kept;
  kept.reserve(entries.size());
  for (std::size_t i = entries.size(); i-- > 0;) {
    const std::string_view entry = entries[i];
    if (seen.insert(entry.substr(0, entry.find('='))).second) kept.push_back(i);
  }
  std::vector<std::string> merged;
  merged.reserve(kept.size());
  for (auto i = kept.rbegin(); i != kept.rend(); ++i) merged.push_back(std::move(entries[*i]));
  return merged;
}

Result<void> check_environment_inputs(const model::RunInputs& inputs) {
  for (const auto& [name, value] : inputs.env) {
    if (value.contains('\0'))
      return invalid("env: the value of " + go::quote(name) + " contains a NUL character");
    const bool is_name = !name.empty() && !name.contains('=') && !name.contains('\0');
    if (!is_name || name.starts_with("DKRON_"))
      return invalid("env: invalid or reserved variable name " + go::quote(name));
  }
  return {};
}

}  // namespace dkron::executor
