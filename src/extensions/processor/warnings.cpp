// Processors::warnings: what a job's processor settings would not do as written.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <ranges>

#include "domain/model/jobs/job_fields.h"
#include "extensions/processor/processor.h"
#include "lib/base/text/edit_distance.h"
#include "lib/base/text/go_text.h"

namespace dkron::processor {
namespace {

constexpr std::size_t kSuggestedWordBytes = 64;
constexpr std::size_t kWarningsLimit = 20;

std::vector<std::string> common_warnings(const Settings& settings) {
  std::vector<std::string> warnings;
  const auto complain = [&](std::string_view key, std::string_view wanted) {
    warnings.push_back(must_be(settings, key, wanted));
  };
  const std::string_view only = setting(settings, "only");
  if (!only.empty() && only != "success" && only != "failure")
    complain("only", "success or failure");
  const std::string_view order = setting(settings, "order");
  if (!order.empty() && !go::parse_int(order)) complain("order", "a whole number");
  const std::string_view forward = setting(settings, "forward");
  if (!forward.empty() && !go::parse_bool(forward)) complain("forward", "true or false");
  return warnings;
}

std::vector<std::string_view> known_settings(const Processor& processor) {
  std::vector<std::string_view> known = processor.setting_names();
  known.insert(known.end(), {"forward", "only", "order"});
  return known;
}

}  // namespace

std::string must_be(const Settings& settings, std::string_view name, std::string_view wanted) {
  return fmt::format("`{}` must be {}, not {}", name, wanted, go::quote(setting(settings, name)));
}

std::string suggestion(std::string_view word, std::span<const std::string_view> known) {
  if (known.empty() || word.size() > kSuggestedWordBytes) return "";
  const auto distance = [word](std::string_view candidate) {
    const bool overlaps = word.find(candidate) != word.npos ||
                          (word.size() >= 3 && candidate.find(word) != word.npos);
    const std::size_t edits = edit_distance(word, candidate);
    return overlaps ? std::min<std::size_t>(edits, 2) : edits;
  };
  const std::string_view best = std::ranges::min(known, {}, distance);
  return distance(best) <= 2 ? " (did you mean " + go::quote(best) + "?)" : "";
}

std::vector<std::string> Processors::warnings(const std::string& name,
                                              const Settings& settings) const {
  const auto found = processors_.find(name);
  if (found == processors_.end()) {
    std::vector<std::string_view> names;
    names.reserve(processors_.size());
    for (const auto& entry : processors_) names.emplace_back(entry.first);
    return {"unknown processor " + name + " is ignored" + suggestion(name, names)};
  }
  std::vector<std::string> all = common_warnings(settings);
  const std::vector<std::string_view> known = known_settings(*found->second);
  for (const auto& [key, value] : settings) {
    if (all.size() > kWarningsLimit) break;
    if (!found->second->accepts_any_setting() && !std::ranges::contains(known, key))
      all.push_back("unknown setting " + go::quote(key) + " is ignored" + suggestion(key, known));
  }
  for (std::string& own : found->second->warnings(settings)) all.push_back(std::move(own));
  if (all.size() > kWarningsLimit) {
    all.resize(kWarningsLimit);
    all.emplace_back("further warnings are omitted");
  }
  const std::string prefix = "processor " + name + ": ";
  for (std::string& warning : all) warning.insert(0, prefix);
  return all;
}

// The code is NotFound if the name, or a setting with a value, is a near miss of a real one.
Result<void> Processors::check(const std::string& name, const Settings& settings) const {
  const std::vector<std::string> all = warnings(name, settings);
  if (all.empty()) return {};
  const auto misses = [](std::string_view given, auto&& known) {
    return !std::ranges::contains(known, given) &&
           std::ranges::any_of(known, std::bind_front(model::is_near_miss, given));
  };
  bool is_misspelled = misses(name, std::views::keys(processors_));
  const auto found = processors_.find(name);
  if (found != processors_.end() && !found->second->accepts_any_setting()) {
    is_misspelled = std::ranges::any_of(settings, [&](const auto& entry) {
      return !entry.second.empty() && misses(entry.first, known_settings(*found->second));
    });
  }
  return fail(is_misspelled ? ErrorCode::NotFound : ErrorCode::InvalidArgument,
              fmt::format("{}", fmt::join(all, "; ")));
}

}  // namespace dkron::processor
