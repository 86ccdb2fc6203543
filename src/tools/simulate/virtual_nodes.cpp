#include "tools/simulate/virtual_nodes.h"

#include <algorithm>

#include "domain/model/run_limit.h"
#include "lib/base/text/ascii.h"

namespace dkron::simulate {
namespace {

// As in cluster::PeerTable, the case of a tag's name matters only among several that differ in it.
bool node_has_tag(const SimulatedNode& node, const std::string& name, const std::string& value) {
  auto tag = node.tags.find(name);
  if (tag == node.tags.end()) {
    tag = std::ranges::find(node.tags, ascii_lower(name),
                            [](const auto& own) { return ascii_lower(own.first); });
  }
  return tag != node.tags.end() && tag->second == value;
}

}  // namespace

VirtualNodes::VirtualNodes(TaskLoop& loop, const Clock& clock, const SimulatedNodes& nodes,
                           Random& random, Callbacks callbacks)
    : loop_(loop), clock_(clock), nodes_(nodes), random_(random), callbacks_(std::move(callbacks)) {
  for (const auto& node : nodes) reports_.try_emplace(node.first);
}

void VirtualNodes::find_leader() {
  has_leader_ = true;
  for (const auto& [uid, execution] : std::exchange(undelivered_, {}))
    callbacks_.deliver_result(uid, execution);
}

std::vector<state::RunTarget> VirtualNodes::select(const model::Job&,
                                                   const std::optional<model::StringMap>& tags,
                                                   const needs::Needs&) {
  if (nodes_.empty()) return {{"virtual"}};
  std::vector<state::RunTarget> targets;
  targets.reserve(nodes_.size());
  for (const auto& node : nodes_) targets.push_back({node.first});
  std::size_t count = targets.size();
  for (const auto& tag : tags.value_or(model::StringMap())) {
    const auto filter = model::parse_tag_filter(tag.second);
    if (!filter) return {};
    if (filter->count) count = std::min<std::size_t>(count, *filter->count);
    std::erase_if(targets, [&](const state::RunTarget& target) {
      return !node_has_tag(nodes_.at(target.node), tag.first, filter->value);
    });
  }
  if (count >= targets.size()) return targets;
  for (std::size_t i = 0; i < count; ++i)
    std::swap(targets[i], targets[i + random_.below(targets.size() - i)]);
  targets.resize(count);
  return targets;
}

std::uint32_t VirtualNodes::limit_of(const std::string& node) const {
  const auto found = nodes_.find(node);
  return found == nodes_.end() ? 0 : found->second.max_running_jobs;
}

void VirtualNodes::dispatch(const state::AttemptOpened& attempt) {
  const Key key{{attempt.job->uid, attempt.group, attempt.attempt}, attempt.node};
  const auto [entry, is_new] = runs_.try_emplace(key);
  if (!is_new) return;
  NodeReport& report = reports_[attempt.node];
  ++report.runs;
  report.peak = std::max(report.peak, ++running_[attempt.node]);
  Run& run = entry->second;
  run.execution.node_name = attempt.node;
  run.execution.group = attempt.group;
  run.execution.attempt = attempt.attempt;
  run.execution.started_at = clock_.wall();
  Duration duration = callbacks_.on_start(key.first.uid);
  if (const Duration limit = attempt.job->max_run_time;
      limit > Duration(0) && duration - kLimitGrace > limit) {
    duration = limit + kLimitGrace;
    run.execution.canceled_by = model::name_run_limit(limit);
  }
  run.timer = loop_.make_timer();
  run.timer->start(duration, [this, key] { end(key); });
}

void VirtualNodes::cancel(const state::CancelOrdered& order) {
  const Key key{{order.uid, order.group, order.attempt}, order.node};
  const auto run = runs_.find(key);
  if (run == runs_.end()) return;
  run->second.execution.canceled_by = order.by;
  end(key);
}

void VirtualNodes::end(const Key& key) {
  --running_[key.second];
  model::Execution execution = std::move(runs_.extract(key).mapped().execution);
  execution.finished_at = clock_.wall();
  execution.success = execution.canceled_by.empty();
  callbacks_.on_end(key.first.uid, execution);
  if (has_leader_) return callbacks_.deliver_result(key.first.uid, execution);
  undelivered_.emplace_back(key.first.uid, std::move(execution));
}

}  // namespace dkron::simulate
