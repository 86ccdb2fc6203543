#include "extensions/executor/shell/shell_config.h"

#include <fnmatch.h>

#include <algorithm>

#include "extensions/executor/run_environment.h"
#include "extensions/executor/shell/memory_limit.h"
#include "extensions/executor/shell/pipefail.h"
#include "extensions/executor/shell/shell_words.h"
#include "lib/base/text/base64.h"
#include "lib/base/text/go_text.h"

namespace dkron::executor {
namespace {

constexpr std::size_t kKeptValueBytes = 4096;
constexpr std::string_view kCutKey = "cut_at";  // Only in the config of a run that has started.

// A value that does not parse counts as false, for the keys that Dkron has.
bool is_on(const Config& config, std::string_view key) {
  const std::string_view value = find_value(config, key);
  return !value.empty() && go::parse_bool(value).value_or(false);
}

// The keys that Dkron does not have, the same when saved and when run.
Result<void> read_own_keys(const Config& config, ShellPlan* plan) {
  const std::string_view grace = find_value(config, "kill_grace");
  if (!grace.empty()) {
    const auto parsed = parse_duration(grace);
    if (!parsed || *parsed < Duration(0))
      return invalid("kill_grace must be a duration such as 10s, not " + go::quote(grace));
    plan->kill_grace = *parsed;
  }
  static const Result<CodeSet> kOnlyZero = CodeSet::parse("0", false);
  const std::string_view codes = find_value(config, "success_codes");
  auto set = codes.empty() ? kOnlyZero : CodeSet::parse(codes, false);
  if (!set) return invalid("success_codes: " + set.error().message);
  plan->success_codes = std::move(*set);
  const std::string_view output = find_value(config, "output");
  if (!output.empty() && output != "merged" && output != "stdout") {
    return invalid("output must be \"merged\" or \"stdout\", not " + go::quote(output));
  }
  plan->discard_stderr = output == "stdout";
  const std::string_view children = find_value(config, "kill_children");
  if (!children.empty()) {
    const auto kill = go::parse_bool(children);
    if (!kill) return invalid("kill_children: " + kill.error().message);
    plan->kill_children = *kill;
  }
  auto env = parse_env(find_value(config, "env"));
  if (!env) return fail(env.error());
  plan->env = std::move(*env);
  return {};
}

Result<void> read_command(const Config& config, const ShellOptions& options, ShellPlan* plan) {
  const std::string command(find_value(config, "command"));
  if (is_on(config, "shell")) {
    plan->has_name_argument = needs_pipefail(config);
    plan->argv = {"/bin/sh", "-c",
                  plan->has_name_argument ? std::string(kPipefailScript) : command};
    if (plan->has_name_argument) plan->argv.insert(plan->argv.end(), {"sh", command, "sh"});
    plan->is_shell_text = true;
    return {};
  }
  auto split = split_shell_words(command, options.words_of_4_0);
  if (!split) return fail(split.error());
  if (split->words.empty()) return invalid("shell: Command missing");
  plan->argv = std::move(split->words);
  plan->was_cut = split->was_cut;
  plan->drops_command = split->drops_command;
  plan->lossy_operator = std::move(split->lossy_operator);
  return {};
}

Result<void> read_memory_limit(const Config& config, ShellPlan* plan) {
  const std::string_view memory = find_value(config, "mem_limit");
  if (memory.empty()) return {};
  const auto limit = parse_memory_limit(memory);
  if (!limit) return invalid("shell: Error parsing job memory limit: " + limit.error().message);
  plan->memory_limit_bytes = *limit;
  return {};
}

Result<void> read_timeout(const Config& config, ShellPlan* plan) {
  const std::string_view timeout = find_value(config, "timeout");
  if (timeout.empty()) return {};
  const auto parsed = parse_duration(timeout);
  if (!parsed || *parsed < Duration(0)) return invalid("shell: Error parsing job timeout");
  plan->timeout = *parsed;
  return {};
}

bool is_hidden(std::string_view name) {
  // The settings of the agent, secrets among them, and those of the plugin protocol.
  return name.starts_with("DKRON_") || name.starts_with("PLUGIN_");
}

}  // namespace

Result<void> validate_shell(const Config& config, const ShellOptions& options) {
  const std::string_view timeout = find_value(config, "timeout");
  if (!timeout.empty()) {
    const auto parsed = parse_duration(timeout);
    if (!parsed || *parsed < Duration(0)) return invalid("Error parsing job timeout value");
  }
  const std::string_view memory = find_value(config, "mem_limit");
  if (!memory.empty()) {
    if (auto limit = parse_memory_limit(memory); !limit)
      return invalid("Error parsing job memory limit value: " + limit.error().message);
  }
  ShellPlan plan;
  if (auto read = read_own_keys(config, &plan); !read) return read;
  // A command that cannot be split is accepted, as Dkron does, and fails when it is run.
  if (is_on(config, "strict") && read_command(config, options, &plan) && plan.was_cut) {
    return invalid(
        "command contains a shell operator: set \"shell\": \"true\", or quote the operator");
  }
  return {};
}

Result<ShellPlan> plan_shell(const Config& config, const ShellOptions& options) {
  ShellPlan plan;
  plan.user = find_value(config, "su");
  if (auto read = read_memory_limit(config, &plan); !read) return fail(read.error());
  if (auto read = read_command(config, options, &plan); !read) return fail(read.error());
  if (auto read = read_own_keys(config, &plan); !read) return fail(read.error());
  auto input = decode_base64(find_value(config, "payload"));
  if (!input) return fail(input.error());
  plan.input = std::move(*input);
  plan.working_directory = find_value(config, "cwd");
  if (auto read = read_timeout(config, &plan); !read) return fail(read.error());
  return plan;
}

Config config_of_begun(const Config& config, const ShellOptions& options) {
  static constexpr std::string_view kKeys[] = {"command",       "timeout",   "kill_grace",
                                               "success_codes", "mem_limit", "kill_children"};
  Config kept;
  for (const std::string_view key : kKeys) {
    const std::string_view value = find_value(config, key);
    if (!value.empty()) kept.emplace(key, value.substr(0, kKeptValueBytes));
  }
  ShellPlan plan;
  if (read_command(config, options, &plan) && !plan.lossy_operator.empty())
    kept.emplace(kCutKey, plan.lossy_operator);
  return kept;
}

Result<ShellPlan> plan_begun(const Config& config) {
  ShellPlan plan;
  plan.lossy_operator = find_value(config, kCutKey);
  if (auto read = read_memory_limit(config, &plan); !read) return fail(read.error());
  if (auto read = read_own_keys(config, &plan); !read) return fail(read.error());
  if (auto read = read_timeout(config, &plan); !read) return fail(read.error());
  return plan;
}

std::vector<std::string> inherited_environment(const char* const* environment,
                                               const ShellOptions& options) {
  std::vector<std::string> inherited;
  for (; *environment != nullptr; ++environment) {
    const std::string_view entry = *environment;
    const std::string name(entry.substr(0, entry.find('=')));
    const auto is_in = [&name](const std::vector<std::string>& patterns) {
      return std::ranges::any_of(patterns, [&name](const std::string& pattern) {
        return ::fnmatch(pattern.c_str(), name.c_str(), 0) == 0;
      });
    };
    const bool passes = is_in(options.env_pass) || is_in(options.env_allow) ||
                        (options.env_allow.empty() && !is_hidden(name) && !is_in(options.env_own));
    if (passes) inherited.emplace_back(entry);
  }
  return inherited;
}

}  // namespace dkron::executor
