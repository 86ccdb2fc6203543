// KeyPlanner: the one place that orders the due work of jobs that share a concurrency key.
//
// The first launch takes a key, so no job with a key is planned alone. Whatever makes one of them
// due, or gives a queued run its turn, starts a round for the whole key. A round
//
//   1. reads all jobs of the key that are due,
//   2. proposes their commands together, oldest time first, and
//   3. lets the turns go that no older time is ahead of.
//
// The next round of the key begins when all of that has an outcome. A time that only the leader
// delays keeps its place: newer launches and turns wait for it. One that waits for a node or for a
// run lets them pass, and is planned again in every round. The Launcher owns it. Main loop's
// thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/runner/due/due_plan.h"
#include "core/runner/engine/term.h"
#include "core/runner/planned_jobs.h"
#include "core/runner/services.h"

namespace dkron::runner {

class KeyPlanner {
 public:
  // What the launcher does for a round.
  struct Callbacks {
    std::function<DuePlan(const state::JobSummary&, const Planned&, Instant now)> plan;
    // Adds the job's commands, or has it wait and returns what for. With `is_behind`, an older
    // time keeps its place.
    std::function<std::optional<DueWait>(const state::JobSummary&, const Planned&, const DuePlan&,
                                         bool is_behind, Instant now, LaunchBatch*)>
        add;
    std::function<void(LaunchBatch, std::function<void(bool is_committed)>)> propose;
    // A job that was given to add_job() is no longer due, has left the key, or cannot be read.
    std::function<void(std::uint64_t uid)> leave_out;
  };
  // A queued run whose turn has come.
  struct Turn {
    std::uint64_t uid = 0;
    Instant time{};  // Its place in the queue. Zero if it will not start, and so passes nothing.
    // It would be skipped if it met a run, so it also waits while an older time runs late.
    bool cannot_queue = false;
    // Unless `is_next`, the turn must not be proposed now. The key's next round waits for `done`.
    std::function<void(bool is_next, Task done)> on_turn{};
  };

  // Further keys go into another proposal once one has this many commands.
  static constexpr std::size_t kBatchCommands = 256;

  KeyPlanner(const Services& services, Term& term, Callbacks callbacks);

  // The round begins with begin_rounds(), so that many keys can share a read and a proposal.
  void add_job(const std::string& key, std::uint64_t uid);
  void begin_rounds();
  // Its `on_turn` is called once, maybe at once, unless the term ends first.
  void add_turn(const std::string& key, Turn turn);
  // The job's definition has changed.
  void forget(std::uint64_t uid);
  // For the end of the term.
  void clear();

  bool is_reading() const { return reads_ > 0; }

 private:
  struct Key {
    std::set<std::uint64_t> jobs;  // Both wait for a round.
    std::vector<Turn> turns;
    bool is_in_round = false;
  };
  struct Round {
    std::string key;
    std::vector<Turn> turns;
    std::optional<Instant> first_time{};  // The oldest that was launched or keeps its place.
    std::vector<std::pair<std::uint64_t, Instant>> late_runs{};  // See KeyJobs.

    bool is_next(const Turn& turn) const;
  };
  using Read = std::vector<Result<KeyJobs>>;  // One for each round.

  Key& enlist(const std::string& name);
  void on_read(std::vector<Round> rounds, const Read& read, std::uint64_t edits);
  bool is_current(const KeyJobs& jobs, std::uint64_t edits, Instant now) const;
  void plan(const KeyJobs& jobs, Instant now, Round* round, LaunchBatch* batch);
  void propose(LaunchBatch batch, std::vector<Round> rounds);
  void give_turns(Round round, bool is_committed);
  void end_round(const std::string& name);

  const Services& services_;
  Term& term_;
  const Callbacks callbacks_;
  std::map<std::string, Key> keys_;  // Those that are in a round, or wait for one.
  std::vector<std::string> ready_;   // Those that wait.
  std::size_t reads_ = 0;
  std::uint64_t edits_ = 0;
  std::map<std::uint64_t, std::uint64_t> edited_;  // While reads are open: `edits_`, by uid.
};

}  // namespace dkron::runner
