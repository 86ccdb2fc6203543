#include "domain/config/sections/read_executors.h"

#include <algorithm>
#include <set>

#include "lib/base/text/go_text.h"

namespace dkron::config {

// An empty list is refused, because it could be meant as either "all" or "none".
Result<std::optional<std::vector<std::string>>> read_allowed_executors(const Sources& sources,
                                                                       const FileValues& file) {
  const auto given = find_setting(
      sources, file, *std::ranges::find(agent_options(), "executors-allow", &Option::name));
  if (!given) return fail(given.error());
  if (!*given) return std::nullopt;
  std::set<std::string> names;
  for (const std::string& item : **given) {
    for (const std::string_view name : go::fields(item)) names.emplace(name);
  }
  if (names.empty()) {
    return invalid(
        "config: executors-allow is empty. Use \"none\" to run no jobs on this node, or \"all\"");
  }
  if (names.contains("all")) {
    if (names.size() == 1) return std::nullopt;
    return invalid("config: executors-allow cannot have \"all\" together with another value");
  }
  if (names.erase("none") > 0 && !names.empty())
    return invalid("config: executors-allow cannot have \"none\" together with an executor");
  return std::vector<std::string>(names.begin(), names.end());
}

}  // namespace dkron::config
