#include "extensions/executor/config_warnings.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "domain/model/jobs/job_review.h"
#include "lib/base/text/edit_distance.h"
#include "lib/base/text/go_text.h"

namespace dkron::executor {
namespace {

constexpr std::size_t kShownNameBytes = 64;

// How far `given` is from `name`; npos when it is too far to be a misspelling.
std::size_t typo_distance(std::string_view given, std::string_view name) {
  const std::size_t distance = edit_distance(given.substr(0, kShownNameBytes), name);
  return distance <= (name.size() < 5 ? 1U : 2U) ? distance : std::string_view::npos;
}

std::string advice_for_unknown(const Descriptor& descriptor, std::string_view key) {
  std::pair<std::size_t, std::string_view> best{std::string_view::npos, ""};
  std::string all;
  for (const Setting& setting : descriptor.settings) {
    all += (all.empty() ? "" : ", ") + std::string(setting.name);
    best = std::min(best, {typo_distance(key, setting.name), setting.name});
    for (const std::string_view other : go::fields(setting.other_names))
      best = std::min(best, {typo_distance(key, other), setting.name});
  }
  if (!best.second.empty()) return "did you mean " + go::quote(best.second) + "?";
  return "its settings are " + all;
}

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

std::optional<std::string> find_config_failure(const Registry& registry,
                                               const std::string& executor, const Config& config) {
  const Descriptor* descriptor = registry.find(executor);
  if (descriptor == nullptr) return describe_missing(registry, executor);
  const auto plan = descriptor->check_plan(config);
  if (plan) return std::nullopt;
  return "every run will fail: " + plan.error().message;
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
  for (const auto& [key, value] : config) {
    if (warnings.size() > model::JobReview::kWarningsLimit) break;
    if (value.empty() || descriptor->settings.empty()) continue;
    const auto setting = std::ranges::find(descriptor->settings, key, &Setting::name);
    if (setting == descriptor->settings.end()) {
      warnings.push_back("the " + executor + " executor ignores the unknown setting " +
                         go::quote(key.substr(0, kShownNameBytes)) + "; " +
                         advice_for_unknown(*descriptor, key));
    } else if (setting->type == Setting::Type::Boolean && !go::parse_bool(value)) {
      warnings.push_back(key + ": " + go::quote(value.substr(0, kShownNameBytes)) +
                         " counts as false; write true or false");
    }
  }
  return warnings;
}

}  // namespace dkron::executor
