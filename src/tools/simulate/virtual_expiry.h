// VirtualExpiry: applies delete_after in a simulation, by the rule of runner::JobExpiry.
//
// That class wakes every second, which is too slow for years of virtual time. This one checks a job
// only when it or an ancestor changes, and when it is due. Lives on its loop's thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "core/runner/services.h"

namespace dkron::simulate {

class VirtualExpiry {
 public:
  explicit VirtualExpiry(runner::Services services) : services_(std::move(services)) {}

  // For a stored job with delete_after.
  Result<void> watch(std::uint64_t uid, const model::Job& job);
  void set_leading(bool is_leading);
  void on_job_changed(std::uint64_t uid);
  // The store of a simulation keeps no ledger, so the rule cannot find outcomes there.
  void on_outcome(std::uint64_t uid);

 private:
  struct Watched {
    std::string name;
    Duration delete_after{0};
    std::unique_ptr<Timer> timer;
    Instant not_before{};
  };

  void check_after(Duration delay, std::uint64_t uid);
  void check(std::uint64_t uid);

  runner::Services services_;
  bool is_leading_ = false;
  Instant leading_since_;
  std::map<std::uint64_t, Watched> watched_;
  // For each job, the watched ones among itself and its descendants.
  std::map<std::uint64_t, std::set<std::uint64_t>> affected_;
};

}  // namespace dkron::simulate
