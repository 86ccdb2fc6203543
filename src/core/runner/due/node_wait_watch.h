// NodeWaitWatch: marks the jobs that have waited for a node for a minute, so that they need
// attention on every server, and clears the mark when the wait has ended. It exists for one
// leadership. Main loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>

#include "core/runner/engine/term.h"
#include "core/runner/services.h"

namespace dkron::runner {

class NodeWaitWatch {
 public:
  static constexpr Duration kAttentionAfter = minutes(1);
  static constexpr Duration kCheckInterval = seconds(1);
  static constexpr std::size_t kMarksAtOnce = 256;

  explicit NodeWaitWatch(const Services& services);
  ~NodeWaitWatch();
  NodeWaitWatch(const NodeWaitWatch&) = delete;
  NodeWaitWatch& operator=(const NodeWaitWatch&) = delete;

  void on_change(const state::JobChanged& change) { follow(change.summary); }
  void on_change(const state::JobDeleted& change) { marked_.erase(change.uid); }

 private:
  void follow(const state::JobSummary& job);
  void check_later();
  void check();

  const Services& services_;
  const Duration started_at_;  // Steady time.
  std::set<std::uint64_t> marked_;
  bool is_busy_ = false;  // With a timer or a proposal.
  Term term_{services_};
};

}  // namespace dkron::runner
