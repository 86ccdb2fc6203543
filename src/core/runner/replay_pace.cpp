#include "core/runner/replay_pace.h"

#include <algorithm>
#include <utility>

namespace dkron::runner {

ReplayPace::ReplayPace(Term& term, const Clock& clock, std::uint32_t per_second, OnTurn on_turn)
    : clock_(clock), on_turn_(std::move(on_turn)), per_second_(per_second), alarm_(term) {}

bool ReplayPace::take(std::uint64_t uid) {
  if (per_second_ == 0) return true;
  if (line_.empty()) refill();  // Else new tokens are for those in line.
  if (tokens_ >= 1) {
    tokens_ -= 1;
    return true;
  }
  if (line_.empty()) alarm_.after(kCallEvery, [this] { call_up(); });
  if (in_line_.insert(uid).second) line_.push_back(uid);
  return false;
}

void ReplayPace::clear() {
  line_.clear();
  in_line_.clear();
}

void ReplayPace::refill() {
  const Duration now = clock_.steady();
  const std::chrono::duration<double> passed = now - std::exchange(filled_at_, now);
  tokens_ = std::min(per_second_, tokens_ + passed.count() * per_second_);
}

void ReplayPace::call_up() {
  refill();
  std::vector<std::uint64_t> uids;
  while (!line_.empty() && uids.size() < static_cast<std::size_t>(tokens_)) {
    uids.push_back(line_.front());
    in_line_.erase(line_.front());
    line_.pop_front();
  }
  if (!line_.empty()) alarm_.after(kCallEvery, [this] { call_up(); });
  on_turn_(uids);
}

}  // namespace dkron::runner
