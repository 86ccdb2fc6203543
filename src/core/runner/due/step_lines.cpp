#include "core/runner/due/step_lines.h"

#include "lib/base/assert.h"

namespace dkron::runner {

void StepLines::add(const Id& id, store::FollowUp trigger) {
  DK_ASSERT(trigger.children_size() == 1 && trigger.has_root());
  const Place place{trigger.root().group(), trigger.group()};
  lines_[id].waiting.emplace(place, std::move(trigger));
}

std::vector<StepLines::Id> StepLines::list(const std::optional<std::string>& lock) const {
  std::vector<Id> ids;
  for (auto line = lines_.lower_bound(Id{lock.value_or("")});
       line != lines_.end() && (!lock || line->first.lock == *lock); ++line)
    ids.push_back(line->first);
  return ids;
}

std::optional<store::FollowUp> StepLines::begin_read(const Id& id) {
  const auto found = lines_.find(id);
  if (found == lines_.end()) return std::nullopt;
  Line& line = found->second;
  line.is_read_outdated = line.reading.has_value();
  if (line.reading) return std::nullopt;
  DK_ASSERT(!line.waiting.empty());
  auto first = line.waiting.extract(line.waiting.begin());
  line.reading = first.key();
  return std::move(first.mapped());
}

bool StepLines::end_read(const Id& id) {
  Line& line = lines_.at(id);
  DK_ASSERT(line.reading.has_value());
  const std::optional<Place> read = std::exchange(line.reading, std::nullopt);
  if (!line.waiting.empty()) return line.is_read_outdated || line.waiting.begin()->first != read;
  lines_.erase(id);
  return false;
}

std::vector<store::FollowUp> StepLines::take_run(std::int64_t root_group) {
  std::vector<store::FollowUp> taken;
  for (auto& [id, line] : lines_) {
    auto next = line.waiting.lower_bound({root_group, INT64_MIN});
    for (; next != line.waiting.end() && next->first.first == root_group;
         next = line.waiting.erase(next))
      taken.push_back(std::move(next->second));
  }
  std::erase_if(lines_,
                [](const auto& one) { return one.second.waiting.empty() && !one.second.reading; });
  return taken;
}

}  // namespace dkron::runner
