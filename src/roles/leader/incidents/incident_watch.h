// IncidentWatch: the leader's duty that keeps the incidents of all destinations in step with the
// problems of jobs and of the cluster. It follows the changes of jobs, so its cost depends only on
// those that need attention. Main loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <utility>

#include "core/runner/engine/term.h"
#include "core/runner/services.h"
#include "roles/leader/incidents/deleted_misses.h"
#include "roles/leader/incidents/review.h"

namespace dkron::leader {

class IncidentWatch {
 public:
  static constexpr Duration kInterval = seconds(2);
  // The words about a job also depend on other jobs, whose changes it does not follow.
  static constexpr Duration kRereadInterval = minutes(1);
  static constexpr std::size_t kJobsPerReview = 1'000;

  // `jobs` must outlive the worker threads.
  IncidentWatch(const runner::Services& services, const JobProblems& jobs,
                std::function<notify::RouterPtr()> router)
      : services_(services), jobs_(jobs), router_(std::move(router)) {}

  void start();
  void stop();
  void on_change(const state::JobChanged& change);
  void on_change(const state::JobDeleted& change);
  void on_change(const state::AttemptFinished& change);
  void on_change(const state::Alert& alert);
  void on_change(const state::SecretChanged& change);
  void on_change(const state::StateReplaced&);
  // To be called about once a second, so that no incident is resolved while its finding is back.
  void observe(cluster::Findings present) { findings_ = std::move(present); }

  // True while problems, or the outage before this term, may be unreported.
  bool is_behind() const { return term_.is_active() && !is_resting_ && is_behind_; }

 private:
  struct Progress {
    std::shared_ptr<IncidentReview> review;
    std::set<std::uint64_t> troubled{};
    std::set<std::uint64_t> changed{};
    std::set<std::uint64_t> unread{};  // No message is decided until they are read.
    Duration reread_at{0};
    std::uint64_t last_taken = 0;
  };

  void follow_jobs();
  void read_all_again();
  void review();
  void commit(IncidentReview::Outcome outcome, Duration took);
  void review_after(Duration delay);

  const runner::Services& services_;
  const JobProblems& jobs_;
  const std::function<notify::RouterPtr()> router_;
  runner::Term term_{services_};
  Duration started_at_{0};
  cluster::Findings findings_;
  DeletedMisses deleted_misses_;
  std::unique_ptr<Progress> progress_;  // Null while there is nothing to watch for.
  bool is_resting_ = false;             // Until there is a destination.
  bool is_failing_ = false;
  bool is_behind_ = true;
};

}  // namespace dkron::leader
