#include "domain/model/jobs/inputs.h"

#include <algorithm>

#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"

namespace dkron::model {
namespace {

constexpr std::size_t kVariablesLimit = 10'000;

Result<void> check_value(const std::string& name, const DeclaredInput& input,
                         const std::string& value) {
  const auto& options = input.options;
  if (options.empty() || std::find(options.begin(), options.end(), value) != options.end())
    return {};
  return invalid(
      "input " + name + " must be one of " +
      joined(options, ", ", [](const std::string& option) { return go::quote(option); }) +
      ", not " + go::quote(value));
}

}  // namespace

Result<void> validate(const DeclaredInputs& declared, bool runs_by_itself) {
  if (declared.size() > kDeclaredInputsLimit)
    return invalid("a job can have at most " + std::to_string(kDeclaredInputsLimit) + " inputs");
  for (const auto& [name, input] : declared) {
    if (input.default_value) {
      if (auto fits = check_value(name, input, *input.default_value); !fits)
        return invalid("the default of " + fits.error().message);
    } else if (input.is_required && runs_by_itself) {
      return invalid(
          "input " + name +
          " is required and must have a default, because the job also runs automatically");
    }
  }
  return {};
}

Result<void> check_run(const DeclaredInputs& declared, const RunInputsPtr& inputs) {
  if (inputs != nullptr && inputs->env.size() > kVariablesLimit)
    return invalid("a run can be given at most " + std::to_string(kVariablesLimit) + " variables");
  if (declared.empty()) return {};
  static const RunInputs kNone;
  const RunInputs& given = inputs != nullptr ? *inputs : kNone;
  const auto names = [&declared] {
    return joined(declared, ", ", [](const auto& entry) { return entry.first; });
  };
  if (!given.args.empty() || given.payload)
    return invalid("the job does not accept args or a payload; its inputs are " + names());
  for (const auto& [name, value] : given.env) {
    const auto input = declared.find(name);
    if (input == declared.end())
      return invalid("unknown input " + go::quote(name) + "; the job's inputs are " + names());
    if (auto fits = check_value(name, input->second, value); !fits) return fits;
  }
  for (const auto& [name, input] : declared) {
    if (input.is_required && !input.default_value && given.env.count(name) == 0)
      return invalid("missing required input " + name);
  }
  return {};
}

}  // namespace dkron::model
