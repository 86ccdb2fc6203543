#include "lib/net/pool/idle_limit.h"

#include <algorithm>
#include <charconv>

#include "lib/base/assert.h"

namespace dkron::net {
namespace {

// The next pause may be a little longer.
constexpr Duration kPauseJitter = milliseconds(100);

Duration limit_to_bridge(Duration pause) {
  return std::chrono::ceil<seconds>(pause + kPauseJitter + IdleLimit::kMargin);
}

}  // namespace

Duration IdleLimit::keep_for(Duration now) const {
  const Duration wanted = wanted_ - kMargin <= reusable_for() ? wanted_ - kMargin : kNone;
  if (now >= in_use_until_) return wanted;
  return std::max(wanted, std::min(in_use_ - kMargin, reusable_for()));
}

void IdleLimit::on_reuse(Duration idle_for, Duration now) {
  if (idle_for < kShortest - kMargin) return;
  in_use_ = limit_to_bridge(idle_for);
  in_use_until_ = now + 2 * in_use_;
}

Duration IdleLimit::try_for(Duration now) const {
  return !announced_ && wanted_ > observed_ && now >= no_trial_until_ ? wanted_ : kNone;
}

void IdleLimit::on_response(std::string_view keep_alive, Duration now) {
  constexpr std::string_view kName = "timeout=";
  const std::size_t at = keep_alive.find(kName);
  if (at == keep_alive.npos || now < no_trial_until_) return;
  keep_alive.remove_prefix(at + kName.size());
  unsigned limit = 0;
  if (std::from_chars(keep_alive.begin(), keep_alive.end(), limit).ec != std::errc()) return;
  announced_ = std::clamp<Duration>(seconds(limit), kShortest, kLongest);
}

void IdleLimit::on_miss(Duration pause) {
  DK_ASSERT(pause >= kNone);
  const Duration limit = limit_to_bridge(pause);
  wanted_ = limit <= kLongest ? limit : kShortest;
}

void IdleLimit::on_found_open(Duration idle_for) {
  observed_ = std::max<Duration>(observed_, std::chrono::floor<seconds>(idle_for));
}

void IdleLimit::on_found_closed(Duration idle_for, Duration now) {
  no_trial_until_ = now + kTrialBackoff;
  if (idle_for >= reusable_for()) return;
  // What was known is wrong, perhaps because a proxy has a shorter limit.
  observed_ = kShortest;
  announced_.reset();
}

}  // namespace dkron::net
