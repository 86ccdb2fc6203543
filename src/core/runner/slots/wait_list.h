// WaitList: the attempts that wait for a slot, by pool.
//
// Attempts that can use the same nodes share a line. Only the first of each line has to be
// considered, and one whose nodes are full does not hold up the other lines.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/needs/needs.h"
#include "core/runner/slots/slot_table.h"
#include "core/state/changes.h"

namespace dkron::runner {

// What decides which nodes match a run.
struct NodeNeeds {
  std::optional<model::StringMap> tags;
  std::string executor;
  needs::Needs of_run;
  auto operator<=>(const NodeNeeds&) const = default;
};

// What the waiting attempts of one job share, so that each costs the same whatever the job's size.
struct WaitingJob {
  std::size_t attempts = 0;
  std::uint64_t revision = 0;  // Of the definition that the next four come from.
  Duration wait_for_node{0};
  bool runs_all_missed = false;
  std::string placement;
  std::optional<model::StringMap> prefer_tags;
  std::vector<std::string> sticky_nodes;
  state::JobFacts facts;
};

struct Waiter;
struct OldestFirst {
  bool operator()(const Waiter* a, const Waiter* b) const;
};
// Regular runs first, then by priority, then oldest first.
struct ByPriority {
  bool operator()(const Waiter* a, const Waiter* b) const;
};

struct WaitLine {
  struct Key {
    NodeNeeds needs;
    bool keeps_node = false;  // They move only if `node` can no longer run them.
    std::string node{};       // Empty if their provisional nodes make no difference.
    auto operator<=>(const Key&) const = default;
  };
  std::shared_ptr<const model::Job> job;  // Any with these needs.
  std::set<Waiter*, ByPriority> ready;
  std::size_t size = 0;                                        // Includes those that are not ready.
  store::LedgerRow::Reason obstacle = store::LedgerRow::NONE;  // The most recent one.
  Instant blocked_at;
  std::optional<Duration> without_node_since;
  Instant node_back_at{};  // When that last ended.
};
using WaitLines = std::map<WaitLine::Key, WaitLine>;

struct Waiter {
  std::shared_ptr<const store::OpenGroup> run;
  const store::Target* target = nullptr;  // Within `run`.
  Instant since;
  WaitLines::iterator line;
  const WaitingJob* job = nullptr;
  std::uint64_t job_revision = 0;
  std::uint32_t priority = 0;
  bool yields = false;                // See state::yields_to_regular_runs().
  bool awaits_release = false;        // Of its job's hold.
  std::optional<Instant> deadline{};  // After which it is skipped.
  std::vector<std::string> taken_nodes;

  SlotKey key() const { return {run->uid(), run->group(), target->node()}; }
};

class WaitList {
 public:
  struct Pool {
    WaitLines lines;
    std::set<Waiter*, OldestFirst> by_age;
  };

  // Replaces an earlier entry of the attempt. The caller decides whether it is ready.
  Waiter& add(const state::AttemptWaiting& attempt, Instant now);
  // Also removes its line and its pool if they become empty.
  void remove(const SlotKey& key);
  void remove_job(std::uint64_t uid);
  void set_deadline(Waiter& waiter, std::optional<Instant> deadline);
  // An attempt whose deadline is before `now`; null if there is none.
  Waiter* find_overdue(Instant now);

  std::map<SlotKey, Waiter>& all() { return waiters_; }
  std::map<std::string, Pool>& pools() { return pools_; }
  const std::map<std::string, Pool>& pools() const { return pools_; }

 private:
  const WaitingJob* share_job(const state::AttemptWaiting& attempt);

  std::map<SlotKey, Waiter> waiters_;
  std::map<std::string, Pool> pools_;
  std::map<std::uint64_t, WaitingJob> jobs_;  // By uid.
  std::set<std::pair<Instant, SlotKey>> deadlines_;
};

}  // namespace dkron::runner
