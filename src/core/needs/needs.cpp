#include "core/needs/needs.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <optional>
#include <string_view>

#include "core/needs/dkron4_settings.h"
#include "core/needs/former_defaults.h"
#include "extensions/executor/config_text.h"
#include "lib/base/text/go_text.h"

namespace dkron::needs {
namespace {

using enum Strength;
using executor::Config;
using executor::find_value;

struct Variable {
  std::string_view name;
  bool is_translated = false;  // For the shell executor of Dkron 4.
};

constexpr auto kVariables = std::to_array<Variable>({
    {"DKRON_JOB_NAME", true},
    {"DKRON_NODE_NAME", true},
    {"DKRON_ATTEMPT", true},
    {"DKRON_EXECUTION_GROUP", true},
    {"DKRON_SCHEDULED_AT", true},
    {"DKRON_PIPELINE_SCHEDULED_AT", true},
    {"DKRON_EXECUTION_ID"},
    {"DKRON_FENCE"},
    {"DKRON_RUN_ID"},
    {"DKRON_OUTPUT"},
});

bool has_environment(const model::Job& job) {
  return job.executor == "shell" || job.executor == "docker" || job.executor == "kubernetes" ||
         job.executor == "ecs";
}

bool continues_name(std::string_view rest) {
  return !rest.empty() &&
         (rest[0] == '_' || std::isalnum(static_cast<unsigned char>(rest[0])) != 0);
}

// A job can do without a variable that has a default, as in ${NAME:-0}, or that it sets itself.
std::optional<Strength> find_use(const Config& config, std::string_view name) {
  std::optional<Strength> use;
  for (const auto& [key, value] : config) {
    for (std::size_t at = value.find(name); at != value.npos; at = value.find(name, at + 1)) {
      std::string_view rest = std::string_view(value).substr(at + name.size());
      const std::string_view before = at == 0 ? "" : std::string_view(value).substr(at - 1, 1);
      if (continues_name(rest) || continues_name(before)) continue;
      if (key == "env") return std::nullopt;
      // An assignment sets it, unless it passes the variable on, as in NAME=$NAME.
      if (rest.starts_with('=') && before != "$" && before != "{" && !use &&
          rest.substr(0, rest.find_first_of(" ;\n")).find(name) == rest.npos)
        return std::nullopt;
      if (rest.starts_with(':')) rest.remove_prefix(1);
      const bool has_default =
          before == "{" && !rest.empty() && (rest[0] == '-' || rest[0] == '=' || rest[0] == '+');
      if (use != Required) use = has_default ? Preferred : Required;
    }
  }
  return use;
}

void add_variable_needs(const model::Job& job, const Config& config, const RunTraits& run,
                        Needs* needs) {
  if (std::ranges::none_of(config,
                           [](const auto& setting) { return setting.second.contains("DKRON_"); }))
    return;
  const bool has_children = run.has_children || !job.dependent_jobs.empty();
  for (const Variable& variable : kVariables) {
    auto use = find_use(config, variable.name);
    if (!use) continue;
    if (variable.name == "DKRON_OUTPUT" && has_children) use = Required;
    needs->push_back({"the variable " + std::string(variable.name), *use,
                      variable.is_translated && job.executor == "shell"});
  }
}

void add_needs_of_kind(const model::Job& job, const Config& config, const RunTraits& run,
                       Needs* needs) {
  if (run.has_inputs || std::ranges::any_of(job.inputs, [](const auto& input) {
        return input.second.is_required || input.second.default_value;
      }))
    needs->push_back({"inputs"});
  const bool has_headers =
      job.executor == "http" && (find_value(config, "runHeaders").empty() ||
                                 go::parse_bool(config.at("runHeaders")).value_or(true));
  // The other executors pass on neither values nor the time, on any node.
  if (!has_headers && !has_environment(job)) return;
  if (run.has_values) needs->push_back({"passing values between jobs"});
  if (run.time == RunTraits::Time::Current || job.executor == "shell") return;
  needs->push_back(
      {"passing the scheduled time", run.time == RunTraits::Time::Past ? Required : Preferred});
}

// Dkron 4 would ignore these settings, and send the request without their headers.
void add_header_needs(const model::Job& job, const Config& config, Needs* needs) {
  if (go::parse_bool(find_value(config, "runHeaders")).value_or(false)) {
    needs->push_back({"the http setting \"runHeaders\""});
  } else if (!find_value(config, "signingSecret").empty() ||
             job.secrets.config.contains("signingSecret")) {
    needs->push_back({"the http setting \"signingSecret\""});
  }
}

// The leader alone carries out all other options.
void add_option_needs(const model::Job& job, Needs* needs) {
  for (const state::JobField& field : state::added_job_fields()) {
    if (field.is_read_by_nodes && field.is_set(job))
      needs->push_back({state::requirement_of_field(field).feature, Required, false, field.since});
  }
  // Both have to stop a run.
  if (job.concurrency == "replace") needs->push_back({"concurrency replace", Preferred});
  if (job.max_run_time > Duration(0)) needs->push_back({"max_run_time", Preferred});
  // dkron4_result.h knows how these two executors word their failures.
  if (job.retries == 0 || job.executor == "shell" || job.executor == "http") return;
  if (std::ranges::any_of(job.retry_on, [](const std::string& end) { return end != "lost"; }))
    needs->push_back({"retry_on", Preferred});
}

}  // namespace

RunTraits traits_of(const store::OpenGroup& run) {
  RunTraits traits{
      .has_inputs = run.has_inputs(),
      .has_values = !run.step().received().empty() && !run.step().has_optional_values(),
      .has_children = run.step().has_children()};
  if (run.kind() == store::OpenGroup::LATE) traits.time = RunTraits::Time::Late;
  if (run.kind() == store::OpenGroup::BACKFILL ||
      (run.kind() == store::OpenGroup::MANUAL && run.has_scheduled_at()))
    traits.time = RunTraits::Time::Past;
  return traits;
}

// Lateness is left out, because it makes nothing required.
RunTraits traits_of(const state::AttemptOpened& attempt) {
  using Cause = model::RunOrigin::Cause;
  const Cause cause = attempt.origin.cause;
  const bool is_replay = (cause == Cause::Manual || cause == Cause::ManualWithInputs) &&
                         !attempt.scheduled_at.is_zero();
  return {cause == Cause::Backfill || is_replay ? RunTraits::Time::Past : RunTraits::Time::Current,
          attempt.inputs != nullptr,
          attempt.pipeline && !attempt.pipeline->values.empty() &&
              !attempt.pipeline->has_optional_values,
          attempt.pipeline && attempt.pipeline->has_children};
}

Needs of_run(const model::Job& job, const RunTraits& run) {
  static const Config kNoSettings;
  const Config& config = job.executor_config ? *job.executor_config : kNoSettings;
  Needs needs = find_untranslatable(job.executor, config);
  if (job.executor == "http") add_header_needs(job, config, &needs);
  if (has_environment(job)) add_variable_needs(job, config, run, &needs);
  add_needs_of_kind(job, config, run, &needs);
  add_option_needs(job, &needs);
  add_default_needs(job, config, &needs);
  return needs;
}

bool are_met(const Needs& needs, Strength strength, Program program) {
  return !program.is_outdated() && std::ranges::all_of(needs, [=](const Need& need) {
    return need.strength != strength || need.is_met_by(program);
  });
}

std::string list_unmet(const Needs& needs, Strength strength, Program program) {
  std::string list;
  for (const Need& need : needs) {
    if (need.strength == strength && !need.is_met_by(program))
      list.append(list.empty() ? "" : ", ").append(need.what);
  }
  return list;
}

std::string why_unfit(const Needs& needs, Program program) {
  if (program.is_outdated())
    return "supports only cluster version " + std::to_string(program.version);
  const std::string unmet = list_unmet(needs, Required, program);
  if (unmet.empty()) return {};
  return (program.is_dkron4 ? "is a Dkron 4 agent, which does not support "
                            : "needs a newer dkron for ") +
         unmet;
}

state::ClusterVersion required_version(const Needs& needs) {
  state::ClusterVersion version = 0;
  for (const Need& need : needs) {
    if (need.strength == Required) version = std::max(version, need.since);
  }
  return version;
}

}  // namespace dkron::needs
