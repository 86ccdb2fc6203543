#include "recover/online/led_periods.h"

#include <algorithm>
#include <sstream>

#include "base/log.h"

namespace dkron::recover {
namespace {

constexpr std::size_t kFileLimitBytes = 4096;

}  // namespace

bool was_at_work(const std::vector<rpc::LedPeriod>& periods, Instant time) {
  return std::ranges::any_of(periods, [&](const rpc::LedPeriod& period) {
    return period.from <= time.unix_seconds() &&
           (period.until == 0 || period.until > (time + kClocksApart).unix_seconds());
  });
}

bool was_interrupted(const std::vector<rpc::LedPeriod>& periods, Instant time, Instant now) {
  return std::ranges::any_of(periods, [&](const rpc::LedPeriod& period) {
    if (period.from > time.unix_seconds() || period.until <= time.unix_seconds()) return false;
    const auto resumes = [&](const rpc::LedPeriod& next) {
      return next.from >= period.until &&
             (Instant::from_unix(next.from) - kShortOutage).unix_seconds() <= period.until;
    };
    return (now - kShortOutage).unix_seconds() <= period.until ||
           std::ranges::any_of(periods, resumes);
  });
}

void LedPeriods::open(const Path& raft_directory, Instant last_news) {
  file_ = raft_directory / "led-periods";
  std::istringstream lines(read_file(file_, kFileLimitBytes).value_or(""));
  for (rpc::LedPeriod period; lines >> period.from >> period.until;) list_.push_back(period);
  end(last_news);
}

void LedPeriods::begin(Instant at) {
  if (!list_.empty() && list_.back().until == 0) return;
  list_.push_back({at.unix_seconds(), 0});
  if (list_.size() > kMaxKept) list_.erase(list_.begin());
  write();
}

void LedPeriods::end(Instant at) {
  if (list_.empty() || list_.back().until != 0) return;
  list_.back().until = std::max(at.unix_seconds(), list_.back().from);
  write();
}

void LedPeriods::write() const {
  std::string text;
  for (const rpc::LedPeriod& period : list_)
    text += std::to_string(period.from) + " " + std::to_string(period.until) + "\n";
  if (auto written = write_file_durably(file_, text); !written)
    log::warning("agent: Could not record when the cluster had a leader",
                 {{"error", written.error()}});
}

}  // namespace dkron::recover
