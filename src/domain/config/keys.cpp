#include "domain/config/keys.h"

#include <fmt/format.h>

#include <algorithm>

#include "domain/config/merge.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/edit_distance.h"
#include "lib/base/text/saved_text.h"

namespace dkron::config {
namespace {

constexpr std::size_t kUnknownKeysReported = 100;
constexpr std::size_t kReportedKeyBytes = 100;
// Among shorter names, unrelated words differ in only one or two letters.
constexpr std::size_t kShortNameLetters = 4;
constexpr std::size_t kLongNameLetters = 8;

bool is_setting(std::string_view name) {
  return name == "tags" || std::ranges::contains(agent_options(), name, &Option::name);
}

bool is_group_of_settings(const std::string& key) {
  return std::ranges::any_of(agent_options(), [prefix = key + "."](const Option& option) {
    return option.name.starts_with(prefix);
  });
}

std::string letters_of(std::string_view name) {
  std::string letters = ascii_lower(name);
  std::erase_if(letters, [](char c) { return std::string_view("-_. ").contains(c); });
  return letters;
}

// As edit_distance(), but two swapped neighbors are one mistake.
std::size_t count_typos(std::string key, const std::string& name) {
  const std::size_t distance = edit_distance(key, name);
  const auto first = std::ranges::mismatch(key, name).in1;
  if (key.end() - first < 2) return distance;
  std::iter_swap(first, first + 1);
  return std::min(distance, edit_distance(key, name) + 1);
}

// The environment also has the variables of commands, of jobs and of Kubernetes services.
enum class KeySource { File, Variable };

std::size_t most_typos(const std::string& key, const std::string& name, KeySource source) {
  const bool is_long = name.size() >= kLongNameLetters;
  if (source == KeySource::Variable) return is_long ? 1 : 0;
  if (is_long && key.starts_with(name.substr(0, 2))) return 2;
  return name.size() >= kShortNameLetters ? 1 : 0;
}

// Empty if the key resembles no setting, or only one that has no effect.
std::string_view find_intended_setting(std::string_view key, KeySource source) {
  const std::string letters = letters_of(key.substr(0, kReportedKeyBytes));
  std::string_view closest;
  std::size_t fewest = kReportedKeyBytes;
  const auto consider = [&](std::string_view setting) {
    const std::string name = letters_of(setting);
    const std::size_t typos = count_typos(letters, name);
    if (typos >= fewest || typos > most_typos(letters, name, source)) return;
    fewest = typos;
    closest = setting;
  };
  consider("tags");
  for (const Option& option : agent_options()) {
    if (option.idle_because.empty() && option.name != "disable-usage-stats") consider(option.name);
  }
  return closest;
}

void check_variables(const Sources& sources, Loaded* loaded) {
  constexpr std::string_view kPrefix = "DKRON_";
  for (const auto& [variable, value] : sources.environment) {
    if (!variable.starts_with(kPrefix) || value.empty()) continue;
    std::string key = ascii_lower(variable.substr(kPrefix.size()));
    std::ranges::replace(key, '_', '-');
    if (is_setting(key)) continue;
    const std::string_view setting = find_intended_setting(key, KeySource::Variable);
    if (setting.empty()) continue;
    const std::string shown = escape_control_characters(variable.substr(0, kReportedKeyBytes));
    loaded->key_changes.push_back(
        {shown, "unknown environment variable " + shown,
         fmt::format("Rename it to {}, or remove it", variable_name(setting)), true});
  }
}

void report_unknown_key(const std::string& key, const std::string& place, Loaded* loaded) {
  const std::string shown = escape_control_characters(key.substr(0, kReportedKeyBytes));
  std::string text = fmt::format("unknown configuration key '{}' ({})", shown, place);
  const std::string_view setting = find_intended_setting(key, KeySource::File);
  if (setting.empty()) return loaded->warnings.push_back(std::move(text));
  loaded->key_changes.push_back(
      {shown, std::move(text), fmt::format("Rename it to '{}', or remove it", setting), true});
}

}  // namespace

void check_keys(const Sources& sources, const FileValues& file, Loaded* loaded) {
  std::size_t count = 0;
  const auto report = [&](const std::string& key, const FileValue& value) {
    if (++count <= kUnknownKeysReported) report_unknown_key(key, value.place, loaded);
  };
  for (const auto& [key, value] : file) {
    if (is_setting(key) && key.contains('.')) {
      loaded->key_changes.push_back(
          {key, "this key was ignored, and now takes effect", "Remove it unless you want that"});
    }
    // By convention, an x- key only holds YAML anchors.
    if (key.starts_with("x-") || is_setting(key)) continue;
    if (value.map.empty() || !is_group_of_settings(key)) {
      report(key, value);
      continue;
    }
    for (const auto& entry : value.map) {
      const std::string name = key + "." + entry.first;
      if (!is_setting(name)) report(name, value);
    }
  }
  if (count > kUnknownKeysReported)
    loaded->warnings.push_back(
        fmt::format("{} more keys are unknown", count - kUnknownKeysReported));
  check_variables(sources, loaded);
}

}  // namespace dkron::config
