#include "core/runner/node_choice.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace dkron::runner {

std::optional<model::StringMap> tags_without_counts(const model::Job& job) {
  std::optional<model::StringMap> tags = job.tags;
  if (tags) {
    for (auto& [key, value] : *tags) {
      if (const auto filter = model::parse_tag_filter(value)) value = filter->value;
    }
  }
  return tags;
}

std::vector<state::RunTarget> other_nodes(Nodes& nodes, Random& random, const model::Job& job,
                                          const needs::Needs& needs) {
  std::vector<state::RunTarget> others = nodes.select(job, tags_without_counts(job), needs);
  const std::size_t count = std::min(others.size(), kOtherNodes);
  for (std::size_t i = 0; i < count; ++i)
    std::swap(others[i], others[i + random.below(others.size() - i)]);
  others.resize(count);
  return others;
}

}  // namespace dkron::runner
