#include "core/runner/slots/launch_turns.h"

namespace dkron::runner {

bool LaunchTurns::take(std::uint64_t uid, std::uint16_t pool) {
  if (launching_.contains(uid)) return true;
  if (lines_.empty()) timer_->start(Duration(0), [this] { give_turns(); });
  lines_[pool].push_back(uid);
  return false;
}

void LaunchTurns::clear() {
  launching_.clear();
  lines_.clear();
  timer_->cancel();
}

void LaunchTurns::give_turns() {
  std::erase_if(launching_, [this](std::uint64_t uid) { return !due_.contains(uid); });
  std::vector<std::uint64_t> uids;
  while (!lines_.empty() && launching_.size() < kLaunchingLimit) {
    auto line = lines_.upper_bound(last_pool_);
    if (line == lines_.end()) line = lines_.begin();
    last_pool_ = line->first;
    uids.push_back(line->second.front());
    launching_.insert(uids.back());
    line->second.pop_front();
    if (line->second.empty()) lines_.erase(line);
  }
  if (!lines_.empty()) timer_->start(kPoll, [this] { give_turns(); });
  on_turn_(uids);
}

}  // namespace dkron::runner
