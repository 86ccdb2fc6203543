// What a cutover and a rollback share: the loop over the trees, and the steps on one cluster.
//
// A tree moves in two phases. begin() hands its schedule over at a switch time (see marks.h). The
// old cluster keeps the tree enabled, so that runs in progress there finish with their retries and
// dependent jobs. After that, finish() disables it. Both continue from whatever state an earlier,
// interrupted call has left. Blocks; one thread.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "tools/migrate/cluster.h"
#include "tools/migrate/job_trees.h"

namespace dkron::migrate {

struct Session {
  Cluster& source;
  Target& target;
  std::function<void(Duration)> sleep;
  // Checked only where stopping leaves every job scheduled in exactly one cluster.
  std::function<bool()> is_interrupted;
  std::function<void(const std::string& job, const std::string& text)> report;
  Duration timeout;         // Of each wait for running jobs.
  std::string target_id{};  // Empty if it is not known.
};

// Counts of trees.
struct Summary {
  std::size_t moved = 0;
  std::size_t unchanged = 0;
  std::size_t unfinished = 0;  // Another call continues with these.
};

class Handover {
 public:
  // `from` is the cluster that the trees leave.
  Handover(const Session& session, Cluster& from) : session_(session), from_(from) {}
  virtual ~Handover() = default;
  Summary run(std::span<const Tree> trees);

 protected:
  // The switch time, or nullopt if the tree needs no second phase.
  virtual Result<std::optional<Instant>> begin(const Tree& tree) = 0;
  virtual Result<void> finish(const Tree& tree) = 0;

  const Session& session() const { return session_; }
  // NotFound if the job is missing.
  static Result<model::Job> get_job(Cluster& cluster, const std::string& name);
  void wait_until(Cluster& cluster, Instant time) const;
  // Dkron 4 can lose a run, or the write, when a job is saved at one of its scheduled times.
  void wait_for_mid_second(Cluster& cluster) const;
  // Saves the job and reads it back, because Dkron 4 does not report every failed write.
  Result<void> save_checked(Cluster& cluster, const model::Job& job) const;

  // Whether the mark names another cluster than the target, or the target before a recovery.
  bool was_taken_elsewhere(const model::Job& job) const;
  // For a job of the source. Fails if it has moved, but the target neither runs it, nor is the
  // cluster in which somebody has disabled or deleted it.
  Result<void> check_taken_here(const model::Job& job);

  struct Waited {
    bool is_idle = false;
    Instant last_busy{};  // Zero if it was idle at once.
  };
  // Until no job of the tree runs in the old cluster, the timeout, or an interruption.
  Result<Waited> wait_for_idle(const Tree& tree) const;
  // Fails if a job of the tree must not overlap itself, and is still running after that wait.
  Result<void> wait_before_switch(const Tree& tree) const;
  // The time up to which the old cluster has run the job. It is later than the switch time if the
  // write that set it arrived late.
  Result<Instant> covered_until(const std::string& name, Instant at) const;

 private:
  struct Pending;
  void finish_all(std::vector<Pending> pending, Summary* summary);
  // Whether the target's copy of a marked job runs, or was stopped there after the cutover.
  Result<bool> shows_cutover(const model::Job& job, const model::Job& here);
  Result<bool> was_deleted_here(const model::Job& job);
  Result<Instant> find_latest_cutover();

  const Session& session_;
  Cluster& from_;
  std::span<const Tree> trees_;
  std::optional<Instant> latest_cutover_;
};

// Whether a run in one cluster must keep the other from starting the job.
bool is_exclusive(const model::Job& job);

Summary cut_over(const Session& session, std::span<const Tree> trees);
Summary roll_back(const Session& session, std::span<const Tree> trees);
// For a target that is lost, which it does not contact: enables every marked job on the source.
Summary reclaim(const Session& session, std::span<const Tree> trees);

}  // namespace dkron::migrate
