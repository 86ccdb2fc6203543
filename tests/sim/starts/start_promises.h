// StartPromises: turns committed entries into triggers and starts, and reports them to the promises
// of this folder (see promise.h).
//
// The promises state the rules of this build, so they apply only at its highest cluster version.
// Earlier versions keep their earlier rules. The Witness owns it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim_time.h"
#include "starts/promise.h"
#include "starts/values_promise.h"

namespace dkron::sim {

class StartPromises {
 public:
  StartPromises(const SimTime& time, const store::Reader& reader);

  // Turns off all other promises, whose failures would hide those of this one.
  void check_only(const std::string& name);

  void before_entry(const Entry& entry, std::uint64_t cluster_version);
  void after_entry(const Entry& entry, const state::Changes& changes);
  void on_new_leader();
  void on_process(const ProcessValues& process);

 private:
  using RunId = std::pair<std::uint64_t, std::int64_t>;  // Job and group.
  struct PendingFollowUp {
    store::FollowUp row;
    std::uint64_t opened_at = 0;  // See Trigger::position.
  };
  // What the changes of one entry say about a run.
  struct RunChanges {
    std::shared_ptr<const model::Job> job;
    bool waits = false;
    std::map<std::string, std::shared_ptr<const model::Job>> started_on;
  };

  void read_changes(const state::Changes& changes);
  void read_command(const raft::Command& command, const raft::Outcome& outcome);
  std::optional<Trigger> read_trigger(const raft::Command& command,
                                      const raft::Outcome& outcome) const;
  std::optional<Trigger> read_dependent_run(const store::DependentRunCommand& command) const;
  void report_trigger(Trigger trigger);
  void report_end_of_wait(const store::EndWaitCommand& command);
  void report_restore();

  template <class Event, class... Arguments>
  void report(Event event, const Arguments&... arguments) {
    if (!is_active_) return;
    for (const auto& [name, promise] : promises_) (*promise.*event)(arguments...);
  }

  const SimTime& time_;
  Scene scene_;
  std::map<std::string, std::unique_ptr<Promise>> promises_;
  ValuesPromise* values_ = nullptr;  // One of promises_; null if it is turned off.
  bool is_active_ = false;
  std::uint64_t position_ = 0;
  std::set<std::uint64_t> requests_;
  std::map<RunId, PendingFollowUp> follow_ups_;
  std::map<RunId, Trigger> waiting_;  // Launched runs that have started on no node.
  // Of the entry that is being checked.
  std::map<std::int64_t, RunChanges> runs_;
  std::set<std::uint64_t> edited_;
};

}  // namespace dkron::sim
