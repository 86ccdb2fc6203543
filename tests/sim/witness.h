// Witness: watches what the servers of a simulation commit and checks what must hold, with
// knowledge of its own.
//
// The first server that applies an entry defines it; all others must apply the same. The witness
// applies it to a replica of its own at that moment, follows each job's activations with
// cron::Schedule alone, and demands that every due instant gets exactly one outcome, in order, and
// that the counters of the state are what its rows say. Of consensus it demands one leader a term,
// whose log holds all that was committed; that equal places of two logs hold the same; and that
// what was confirmed was committed. A check that fails ends the simulation.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <unordered_set>
#include <utility>
#include <vector>

#include "core/state/machine.h"
#include "history.h"
#include "pipelines/watch.h"
#include "promises.h"
#include "sim_disk.h"
#include "sim_store.h"
#include "sites.h"
#include "starts/start_promises.h"
#include "storage/store/memory_store.h"
#include "store.pb.h"

namespace dkron::sim {

class Witness {
 public:
  explicit Witness(const SimTime& time, Sites sites = {});
  // For a log that begins with that state. This one predicts no decisions: it checks only
  // consensus, the replicas and the state's invariants.
  Witness(const SimTime& time, const store::MemoryStore& first);

  // Prints what happens to the job of that name.
  void trace(std::string job) { traced_ = std::move(job); }
  // Servers print what becomes of them in raft.
  void trace_raft(bool on) { traces_raft_ = on; }
  bool traces_raft() const { return traces_raft_; }
  // The server is about to apply this entry; `before` is the last one it has applied.
  const Entry& on_apply(const std::string& server, std::uint64_t before, std::uint64_t index,
                        std::span<const raft::CommandView> commands);
  // Its store holds the state behind entry `index`.
  void on_state(const std::string& server, std::uint64_t index, const store::MemoryStore& store);
  void on_leader(const std::string& server, std::uint64_t term, std::uint64_t last_log_index);
  void on_stored(const std::string& server, std::uint64_t index, const DiskEntry& entry);
  // A proposer was told that these are committed.
  void on_confirmed(const std::vector<raft::Command>& commands) const;
  void on_dispatch(const state::AttemptOpened& attempt) const;
  // Job, group, node, attempt, fence.
  using Attempt =
      std::tuple<std::uint64_t, std::int64_t, std::string, std::uint32_t, std::uint64_t>;
  // It has got a process, or was moved to another node: never both.
  void on_used(const Attempt& attempt);
  void on_process(const model::RunKey& key) { promises_.on_process(key.uid, key.group); }

  // A write with this mark in `displayname` took effect.
  bool has_written(const std::string& mark) const { return written_.count(mark) != 0; }
  bool has_opened(std::int64_t group) const { return groups_.count(group) != 0; }
  std::vector<std::string> job_names() const;
  // Of the newest entry with commands that was committed; 0: none.
  std::uint64_t last_index() const {
    return entries_.empty() ? first_index_ : entries_.back().index;
  }
  std::uint64_t entries() const { return entries_.size(); }
  std::uint64_t terms() const { return leaders_.size(); }

  // At a moment without trouble: nothing is due and without outcome for longer than `tolerance`.
  void check_nothing_overdue(Instant now, Duration tolerance) const;
  // When all jobs are disabled and time has passed.
  void check_nothing_open() const;
  // The ledger's rows say what was decided, without gap and overlap.
  void check_ledgers() const;
  // Another replica that applied the whole log holds the same rows.
  void check_replica(const std::string& name, const store::MemoryStore& store) const;
  void check_replay() const;
  void check_invariants();
  const store::MemoryStore& store() const { return store_; }
  const store::Reader& reader() const { return state_->reader(); }
  const Promises& promises() const { return promises_; }
  PipelineWatch& pipelines() { return pipelines_; }
  StartPromises& start_promises() { return start_promises_; }
  std::uint64_t cluster_version() const { return machine_->versions().committed; }

  std::uint64_t launches() const { return launches_; }
  std::uint64_t skips() const { return skips_; }
  std::uint64_t misses() const { return misses_; }
  std::uint64_t switches() const { return switches_; }
  std::uint64_t moves() const { return moves_; }
  std::uint64_t refusals() const { return refusals_; }

 private:
  // Refused launches of one job in a row, above which the launcher is taken to spin.
  static constexpr int kRefusedInARow = 30;

  struct Cover {
    Instant first;
    Instant last;
    std::uint32_t count = 1;
    bool count_is_minimum = false;
  };
  struct Watched {
    model::Job job;
    std::optional<cron::Schedule> schedule;
    Instant next;    // The oldest instant without outcome; zero: none will come.
    Instant newest;  // With an outcome.
    // Where a longer jitter has moved `newest` to; zero if it has not.
    Instant moved_newest;
    Instant moved_before_edit;  // Its value before the latest edit.
    Duration edited_at{0};
    int refused = 0;
    std::deque<Cover> covers;

    Instant decided() const { return std::max(newest, moved_newest); }
  };
  // What an entry did to one job by commands that move activations.
  struct Edit {
    Instant now;
    Instant next;
    bool is_set_next = false;
    bool clock_went_back = false;
    bool is_automatic = false;
  };

  void define(const std::string& server, std::uint64_t before, std::uint64_t index,
              std::span<const raft::CommandView> commands);
  void read_entry(const Entry& entry);
  void on_restore();
  void watch_restored(const model::Job& job);
  void on_restored_jobs(const std::string& payload);
  void on_auto_disabled(const state::JobAutoDisabled& disabled);
  void on_move(const state::AttemptMoved& moved);
  void trace_entry(const Entry& entry) const;
  void read_command(const raft::Command& command, const raft::Outcome& outcome);
  void on_launch(const store::LaunchCommand& command, const raft::Outcome& outcome);
  void on_miss(const store::MissCommand& command, const raft::Outcome& outcome);
  void on_set_job(const store::SetJobCommand& command, const raft::Outcome& outcome);
  void on_toggle(const store::ToggleJobCommand& command, const raft::Outcome& outcome);
  void on_set_next(const store::SetNextCommand& command, const raft::Outcome& outcome);
  void advance(std::uint64_t uid, Instant first, Instant last, std::uint32_t count,
               bool count_is_minimum, Instant next);
  void refused(std::uint64_t uid, const raft::Outcome& outcome);
  void check_policy(const Watched& watched, const store::MissCommand& command) const;
  void reload(const std::string& name, const std::vector<Edit>& edits);
  void check_skip(const Watched& before, Instant next) const;
  static void forget_future(Watched* watched, Instant now);
  static bool is_up_to_date(const Watched& before, Instant now);
  void check_first(const Watched& before, const model::Job& job, Instant now, Instant next) const;
  void check_edit_lost_nothing(const Watched& before, const model::Job& job, Instant now);
  void check_region(const state::Change& change);
  void check_open_runs(std::uint64_t uid) const;
  void check_alone(std::uint64_t uid, std::int64_t group) const;
  void check_counters(std::uint64_t uid) const;
  void check_ledger(const Watched& watched) const;
  std::string say(const Watched& watched) const;

  const SimTime& time_;
  const Sites sites_;
  const bool predicts_ = true;
  std::uint64_t first_index_ = 0;
  std::uint64_t checked_index_ = 0;  // By check_invariants().
  store::Regions regions_;
  std::deque<Entry> entries_;
  std::unordered_set<std::uint64_t> committed_;    // Checksums of commands.
  std::map<std::uint64_t, std::uint64_t> states_;  // Checksums of rows, by index.
  std::map<std::uint64_t, std::string> leaders_;   // By term.
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::uint64_t> stored_;  // By index and term.
  store::MemoryStore store_;
  std::unique_ptr<store::Store> state_ = open_store(store_);
  Promises promises_{time_, reader()};
  PipelineWatch pipelines_{reader()};
  StartPromises start_promises_{time_, reader()};
  std::unique_ptr<state::Machine> machine_;
  state::Changes changes_;
  std::map<std::uint64_t, Watched> jobs_;
  std::map<std::string, std::vector<Edit>> edits_;  // Of the entry under examination.
  std::map<std::uint64_t, std::int64_t> admitted_;  // Jobs that took a slot in it, with their run.
  std::map<std::uint64_t, Instant> results_;        // The time of each job's first result in it.
  std::set<std::uint64_t> requests_;
  std::set<std::string> written_;
  std::set<std::int64_t> groups_;
  std::set<Attempt> opened_;
  std::set<Attempt> used_;
  std::string traced_;
  bool traces_raft_ = false;
  std::uint64_t launches_ = 0;
  std::uint64_t skips_ = 0;
  std::uint64_t misses_ = 0;
  std::uint64_t switches_ = 0;
  std::uint64_t moves_ = 0;
  std::uint64_t refusals_ = 0;
};

}  // namespace dkron::sim
