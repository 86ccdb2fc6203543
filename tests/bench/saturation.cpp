#include "saturation.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include "child_process.h"
#include "nginx.h"
#include "report.h"

namespace dkron::bench {
namespace {

constexpr int kFirstTrialJobs = 2'000;
constexpr int kSaturationJobLimit = 200'000;
constexpr double kTrialSeconds = 2;
constexpr double kTrialGrowth = 1.5;
constexpr double kSaturatedSeconds = 8;
constexpr double kOverloadFactor = 1.2;
constexpr double kKeepsUpShare = 0.95;
constexpr double kOverwhelmedShare = 0.7;
constexpr int kSaturationAttempts = 4;

}  // namespace

Saturation::Saturation(std::string binary) : binary_(std::move(binary)), jobs_(kFirstTrialJobs) {
  double best_rate = 0;
  for (;; jobs_ = static_cast<int>(jobs_ * kTrialGrowth)) {
    if (jobs_ > kSaturationJobLimit) fatal("cannot saturate " + binary_);
    const double rate = run_server(kTrialSeconds).rate;
    best_rate = std::max(best_rate, rate);
    if (rate < kKeepsUpShare * jobs_) break;
  }
  jobs_ = static_cast<int>(best_rate * kOverloadFactor) + 1;
}

RunCost Saturation::measure() {
  RunCost best;
  for (int attempt = 0; attempt < kSaturationAttempts; ++attempt) {
    const RunCost cost = run_server(kSaturatedSeconds);
    const double share = cost.rate / jobs_;
    if (share >= kOverwhelmedShare && share < kKeepsUpShare) return cost;
    if (cost.rate > best.rate) best = cost;
    // The rate of an overwhelmed server understates its capacity, so the load falls only gradually.
    jobs_ = static_cast<int>(jobs_ * std::max(share, kOverwhelmedShare) * kOverloadFactor) + 1;
  }
  note("no attempt had a suitable load, so the fastest one counts; is the machine busy?");
  return best;
}

RunCost Saturation::run_server(double duration_s) const {
  const Nginx nginx;
  ServerProcess server(binary_);
  const std::int64_t start = start_every_second(server, jobs_, nginx.job());
  const RunCost cost = measure_run_cost(server, start, duration_s);
  server.kill();
  std::fprintf(stderr, "  %s: %d runs due per second, %.0f completed\n", binary_.c_str(), jobs_,
               cost.rate);
  return cost;
}

}  // namespace dkron::bench
