#include "core/runner/slots/placer.h"

#include <algorithm>

namespace dkron::runner {

const Placer::Names& Placer::matching(const model::Job& job, const NodeNeeds& needs) {
  const auto [entry, is_new] = matching_.try_emplace(needs);
  if (!is_new) return entry->second;
  for (state::RunTarget& target : services_.nodes.select(job, needs.tags, needs.of_run))
    entry->second.insert(std::move(target.node));
  return entry->second;
}

Placer::Names Placer::candidates(const Waiter& waiter) {
  const auto& [shared, line] = *waiter.line;
  const Names& all = matching(*line.job, shared.needs);
  const std::string& own = waiter.target->node();
  if (shared.keeps_node && all.contains(own)) return {own};
  Names names = all;
  for (const store::Target& target : waiter.run->targets()) names.erase(target.node());
  for (const std::string& node : waiter.taken_nodes) names.erase(node);
  if (all.contains(own)) names.insert(own);
  return names;
}

store::LedgerRow::Reason Placer::obstacle_on(const std::string& node, const Waiter& waiter) {
  const std::uint32_t limit = services_.nodes.limit_of(node);
  if ((limit != 0 && slots_.on_node(node) >= limit) ||
      slots_.is_taken({waiter.run->uid(), waiter.run->group(), node}))
    return store::LedgerRow::NODE_FULL;
  const bool is_behind = services_.nodes.backlog(node).waiting + chosen_[node] >= kNodeBacklog;
  return is_behind && slots_.in_pool(waiter.target->pool()) >= kFewRuns ? store::LedgerRow::OVERLOAD
                                                                        : store::LedgerRow::NONE;
}

std::pair<std::size_t, std::uint64_t> Placer::placement_rank(const std::string& node,
                                                             const Waiter& waiter) const {
  if (waiter.job->placement == "least_busy") return {slots_.on_node(node), services_.random.next()};
  // The provisional node was drawn at random. Drawing again would disfavor nodes with a limit.
  if (waiter.job->placement != "sticky")
    return {node != waiter.target->node(), services_.random.next()};
  // A hash, so that runs of the job that wait together agree on a new node.
  return {std::ranges::count(waiter.job->sticky_nodes, node) == 0,
          std::hash<std::string>()(std::to_string(waiter.run->uid()) + node)};
}

Placer::Choice Placer::choose(const Waiter& waiter) {
  NodeNeeds preference = waiter.line->first.needs;
  if (waiter.job->prefer_tags) preference.tags = waiter.job->prefer_tags;
  const Names& preferred = matching(*waiter.line->second.job, preference);
  Choice choice{store::LedgerRow::NO_TARGET};
  std::tuple<bool, bool, std::pair<std::size_t, std::uint64_t>> best;
  for (const std::string& node : candidates(waiter)) {
    if (const auto obstacle = obstacle_on(node, waiter); obstacle != store::LedgerRow::NONE) {
      if (choice.node.empty()) choice.obstacle = obstacle;
      continue;
    }
    const std::tuple rank{services_.nodes.backlog(node).is_unresponsive, !preferred.contains(node),
                          placement_rank(node, waiter)};
    if (!choice.node.empty() && rank >= best) continue;
    best = rank;
    choice = {.node = node};
  }
  ++chosen_[choice.node];
  return choice;
}

}  // namespace dkron::runner
