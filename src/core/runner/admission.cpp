#include "core/runner/admission.h"

#include <algorithm>

namespace dkron::runner {

// Each further run is one more of the node's and one less of the free places.
std::size_t Admission::room(std::size_t of_node, std::size_t of_all) {
  return (kPlaces - std::min(of_node + of_all, kPlaces) + 1) / 2;
}

std::size_t Admission::places_of(const std::string& node) const {
  const auto reserved = reserved_.find(node);
  return nodes_.backlog(node).waiting + (reserved == reserved_.end() ? 0 : reserved->second);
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

void Admission::hold(const std::string& node, std::uint64_t ticket, std::uint64_t uid,
                     std::size_t targets) {
  queues_[node].emplace(ticket, Held{uid, targets});
  ++held_;
}

// By ticket over all nodes, since what one job takes is missing for the others.
std::vector<std::uint64_t> Admission::release() {
  std::size_t of_all = places_of_all();
  struct Line {
    Queue* queue = nullptr;
    std::size_t places = 0;
  };
  std::map<std::uint64_t, Line> lines;  // By the ticket of the first in it.
  for (auto& [node, queue] : queues_) lines[queue.begin()->first] = {&queue, places_of(node)};
  std::vector<std::uint64_t> uids;
  while (!lines.empty()) {
    const auto [queue, places] = lines.extract(lines.begin()).mapped();
    if (room(places, of_all) == 0) continue;
    const Held first = queue->extract(queue->begin()).mapped();
    uids.push_back(first.uid);
    of_all += first.targets;
    if (!queue->empty()) lines[queue->begin()->first] = {queue, places + 1};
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
