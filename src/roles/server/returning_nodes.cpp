#include "roles/server/returning_nodes.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "lib/base/assert.h"

namespace dkron::server {

void ReturningNodes::when_alive(const std::string& node, Task record) {
  DK_ASSERT(record != nullptr);
  const Duration now = clock_.steady();
  auto found = returns_.find(node);
  if (found == returns_.end()) {
    if (peers_.is_alive(node) || returns_.size() == kNodesLimit) return record();
    if (returns_.empty()) timer_->start(kPoll, [this] { poll(); });
    found = returns_.emplace(node, Return{now}).first;
  }
  Return& returning = found->second;
  if (returning.held.empty() && now - returning.since >= kGossipWait) return record();
  returning.held.push_back(std::move(record));
}

void ReturningNodes::poll() {
  const Duration now = clock_.steady();
  std::vector<Task> released;
  for (auto entry = returns_.begin(); entry != returns_.end();) {
    auto& [node, returning] = *entry;
    const bool is_alive = peers_.is_alive(node);
    if (is_alive || now - returning.since >= kGossipWait)
      std::ranges::move(std::exchange(returning.held, {}), std::back_inserter(released));
    const bool is_over = is_alive || now - returning.since >= kForgetAfter;
    entry = is_over ? returns_.erase(entry) : std::next(entry);
  }
  if (!returns_.empty()) timer_->start(kPoll, [this] { poll(); });
  for (const Task& record : released) record();
}

}  // namespace dkron::server
