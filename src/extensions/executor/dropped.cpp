#include "extensions/executor/dropped.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "domain/model/jobs/job_fields.h"
#include "domain/model/jobs/job_review.h"
#include "extensions/executor/config_text.h"
#include "extensions/executor/config_warnings.h"
#include "extensions/executor/secret_settings.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"

namespace dkron::executor {
namespace {

constexpr std::size_t kDroppedNameBytes = 64;
constexpr std::size_t kDropsInError = 8;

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

bool misses_setting(const Descriptor& descriptor, std::string_view key) {
  return std::ranges::any_of(descriptor.settings, [key](const Setting& setting) {
    return model::is_near_miss(key, setting.name);
  });
}

std::string_view value_in(const model::Job& job, const std::string& setting) {
  return job.executor_config ? find_value(*job.executor_config, setting) : std::string_view();
}

}  // namespace

std::vector<Dropped> find_dropped(const Descriptor& descriptor, const Config& config,
                                  UnknownKeys unknown) {
  std::vector<Dropped> dropped = descriptor.dropped(config);
  for (const auto& [key, value] : config) {
    if (dropped.size() > model::JobReview::kWarningsLimit) break;
    if (value.empty() || descriptor.settings.empty()) continue;
    const auto setting = std::ranges::find(descriptor.settings, key, &Setting::name);
    if (setting == descriptor.settings.end()) {
      if (unknown == UnknownKeys::NearMisses && !misses_setting(descriptor, key)) continue;
      dropped.push_back({key, "the " + descriptor.name + " executor ignores the unknown setting " +
                                  go::quote(key.substr(0, kDroppedNameBytes)) + "; " +
                                  advice_for_unknown(descriptor, key)});
    } else if (setting->type == Setting::Type::Boolean && !go::parse_bool(value)) {
      dropped.push_back({key, key + ": " + go::quote(value.substr(0, kDroppedNameBytes)) +
                                  " counts as false; write true or false"});
    }
  }
  return dropped;
}

std::vector<Dropped> find_dropped(const Registry& registry, const model::Job& job,
                                  UnknownKeys unknown) {
  const Descriptor* descriptor = registry.find(job.executor);
  if (descriptor == nullptr) return {};
  Config copy;
  return find_dropped(*descriptor, config_with_examples(registry, job, &copy), unknown);
}

std::string describe_dropped(const Registry& registry, const model::Job& job) {
  std::vector<Dropped> dropped = find_dropped(registry, job);
  return dropped.empty() ? std::string() : std::move(dropped.front().text);
}

std::vector<std::string> find_new_drops(const Registry& registry, const model::Job& job,
                                        const model::Job* stored, UnknownKeys unknown) {
  std::vector<Dropped> dropped = find_dropped(registry, job, unknown);
  if (dropped.empty()) return {};
  const std::vector<Dropped> known = stored != nullptr && stored->executor == job.executor
                                         ? find_dropped(registry, *stored, unknown)
                                         : std::vector<Dropped>();
  std::vector<std::string> texts;
  for (Dropped& one : dropped) {
    if (!std::ranges::contains(known, one) ||
        value_in(*stored, one.setting) != value_in(job, one.setting))
      texts.push_back(std::move(one.text));
  }
  return texts;
}

Result<void> refuse_drops(const std::vector<std::string>& texts) {
  if (texts.empty()) return {};
  const std::vector shown(
      texts.begin(), texts.begin() + std::min(std::ssize(texts), std::ptrdiff_t{kDropsInError}));
  return invalid("a part of the job would be lost: " + joined(shown, "; "));
}

}  // namespace dkron::executor
