#include "core/runner/admission.h"

#include <algorithm>

#include "lib/base/assert.h"

namespace dkron::runner {

// Each further run is one more of the node's and one less of the free places.
std::size_t Admission::room(const Backlog& of_node, std::size_t of_all) {
  DK_ASSERT(of_node.unrecorded <= of_node.waiting);
  const std::size_t unstarted = of_node.waiting - of_node.unrecorded;
  return std::min((kPlaces - std::min(of_node.waiting + of_all, kPlaces) + 1) / 2,
                  kUnstartedPerNode - std::min(unstarted, kUnstartedPerNode));
}

Backlog Admission::places_of(const std::string& node) const {
  Backlog places = nodes_.backlog(node);
  if (const auto reserved = reserved_.find(node); reserved != reserved_.end())
    places.waiting += reserved->second;
  return places;
}

std::optional<std::string> Admission::obstacle(const Targets& targets, bool has_waited) const {
  const auto responds = [this](const state::RunTarget& target) {
    return !nodes_.backlog(target.node).is_unresponsive;
  };
  const bool one_responds = std::ranges::any_of(targets, responds);
  const std::size_t of_all = places_of_all();
  for (const state::RunTarget& target : targets) {
    if (one_responds && !responds(target)) continue;
    const bool would_pass = !has_waited && queues_.contains(target.node);
    if (would_pass || room(places_of(target.node), of_all) == 0) return target.node;
  }
  return std::nullopt;
}

void Admission::reserve(const Targets& targets) {
  for (const state::RunTarget& target : targets) ++reserved_[target.node];
  all_reserved_ += targets.size();
}

void Admission::unreserve(const Targets& targets) {
  for (const state::RunTarget& target : targets) {
    if (--reserved_.at(target.node) == 0) reserved_.erase(target.node);
  }
  all_reserved_ -= targets.size();
}

void Admission::unreserve_all() {
  reserved_.clear();
  all_reserved_ = 0;
}

void Admission::hold(const std::string& node, std::uint64_t ticket, std::uint64_t uid,
                     std::size_t targets) {
  if (queues_[node].emplace(ticket, Held{uid, targets}).second) ++held_;
}

// By ticket over all nodes, since what one job takes is missing for the others.
std::vector<std::uint64_t> Admission::release() {
  std::size_t of_all = places_of_all();
  struct Line {
    Queue* queue = nullptr;
    Backlog places;
  };
  std::map<std::uint64_t, Line> lines;  // By the ticket of the first in it.
  for (auto& [node, queue] : queues_) lines[queue.begin()->first] = {&queue, places_of(node)};
  std::vector<std::uint64_t> uids;
  while (!lines.empty()) {
    auto [queue, places] = lines.extract(lines.begin()).mapped();
    if (room(places, of_all) == 0) continue;
    const Held first = queue->extract(queue->begin()).mapped();
    uids.push_back(first.uid);
    of_all += first.targets;
    ++places.waiting;
    if (!queue->empty()) lines[queue->begin()->first] = {queue, places};
  }
  std::erase_if(queues_, [](const auto& entry) { return entry.second.empty(); });
  held_ -= uids.size();
  return uids;
}

std::string Admission::find_longest_line() const {
  const auto length = [](const auto& entry) { return entry.second.size(); };
  return queues_.empty() ? "" : std::ranges::max_element(queues_, {}, length)->first;
}

std::vector<std::uint64_t> Admission::release_all() {
  Queue all;
  for (auto& [node, queue] : queues_) all.merge(queue);
  std::vector<std::uint64_t> uids;
  for (const auto& [ticket, job] : all) uids.push_back(job.uid);
  queues_.clear();
  held_ = 0;
  return uids;
}

}  // namespace dkron::runner
