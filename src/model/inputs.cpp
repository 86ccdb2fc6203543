#include "model/inputs.h"

#include <algorithm>

#include "base/go_text.h"

namespace dkron::model {
namespace {

template <class Texts, class ToText>
std::string join(const Texts& texts, ToText to_text) {
  std::string all;
  for (const auto& text : texts) all += (all.empty() ? "" : ", ") + to_text(text);
  return all;
}

Result<void> check_value(const std::string& name, const DeclaredInput& input,
                         const std::string& value) {
  const auto& options = input.options;
  if (options.empty() || std::find(options.begin(), options.end(), value) != options.end())
    return {};
  return invalid("input " + name + " must be one of " +
                 join(options, [](const std::string& option) { return go::quote(option); }) +
                 ", not " + go::quote(value));
}

}  // namespace

Result<void> validate(const DeclaredInputs& declared, bool runs_by_itself) {
  if (declared.size() > kDeclaredInputsLimit)
    return invalid("inputs must not be more than " + std::to_string(kDeclaredInputsLimit));
  for (const auto& [name, input] : declared) {
    if (input.default_value) {
      if (auto fits = check_value(name, input, *input.default_value); !fits)
        return invalid("the default of " + fits.error().message);
    } else if (input.is_required && runs_by_itself) {
      return invalid("input " + name +
                     " is required and needs a default, since the job also runs by itself");
    }
  }
  return {};
}

Result<void> check_run(const DeclaredInputs& declared, const RunInputsPtr& inputs) {
  if (declared.empty()) return {};
  static const RunInputs kNone;
  const RunInputs& given = inputs != nullptr ? *inputs : kNone;
  const auto names = [&declared] {
    return join(declared, [](const auto& entry) { return entry.first; });
  };
  if (!given.args.empty() || given.payload)
    return invalid("the job takes no args and no payload, only the inputs " + names());
  for (const auto& [name, value] : given.env) {
    const auto input = declared.find(name);
    if (input == declared.end())
      return invalid("the job takes no input " + go::quote(name) + ", only " + names());
    if (auto fits = check_value(name, input->second, value); !fits) return fits;
  }
  for (const auto& [name, input] : declared) {
    if (input.is_required && !input.default_value && given.env.count(name) == 0)
      return invalid("the job needs the input " + name);
  }
  return {};
}

}  // namespace dkron::model
