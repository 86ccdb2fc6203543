#include "extensions/executor/config_warnings.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "extensions/executor/dropped.h"
#include "lib/base/text/edit_distance.h"
#include "lib/base/text/go_text.h"

namespace dkron::executor {
namespace {

std::string describe_missing(const Registry& registry, const std::string& executor) {
  if (executor.empty()) return "the job has no executor, so every run will fail";
  std::string text = "the executor " + executor + " is not available, so every run will fail";
  for (const Descriptor* other : registry.descriptors()) {
    if (typo_distance(executor, other->name) != std::string_view::npos)
      return text + "; did you mean " + go::quote(other->name) + "?";
  }
  return text;
}

}  // namespace

std::size_t typo_distance(std::string_view given, std::string_view name) {
  constexpr std::size_t kComparedBytes = 64;
  const std::size_t distance = edit_distance(given.substr(0, kComparedBytes), name);
  return distance <= (name.size() < 5 ? 1U : 2U) ? distance : std::string_view::npos;
}

std::optional<std::string> find_config_failure(const Registry& registry,
                                               const std::string& executor, const Config& config) {
  const Descriptor* descriptor = registry.find(executor);
  if (descriptor == nullptr) return describe_missing(registry, executor);
  const auto plan = descriptor->check_plan(config);
  if (!plan) return "every run will fail: " + plan.error().message;
  for (const Dropped& dropped : descriptor->dropped(config)) {
    if (dropped.is_command) return "every run will fail: " + dropped.text;
  }
  return std::nullopt;
}

std::vector<std::string> config_warnings(const Registry& registry, const std::string& executor,
                                         const Config& config) {
  std::vector<std::string> warnings = setting_warnings(registry, executor, config);
  if (auto failure = find_config_failure(registry, executor, config))
    warnings.insert(warnings.begin(), std::move(*failure));
  return warnings;
}

std::vector<std::string> setting_warnings(const Registry& registry, const std::string& executor,
                                          const Config& config) {
  const Descriptor* descriptor = registry.find(executor);
  if (descriptor == nullptr) return {};
  std::vector<std::string> warnings = descriptor->warnings(config);
  for (Dropped& dropped : find_dropped(*descriptor, config, UnknownKeys::All)) {
    if (!dropped.is_command) warnings.push_back(std::move(dropped.text));
  }
  return warnings;
}

}  // namespace dkron::executor
