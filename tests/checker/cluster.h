// Cluster: the replicated state, and a leader that proposes whatever the state asks for.
//
// It is a value, so a search can copy it. Each command takes one second. One thread.
#pragma once

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/state/command_table.h"
#include "core/state/owed/owed_rows.h"
#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "scenarios.h"
#include "storage/store/memory_store.h"

namespace dkron::checker {

// The one scheduled time, which is a midnight in UTC.
inline const Instant kTime = Instant::from_unix(1'780'012'800);
inline const std::string kRoot = "a";
inline constexpr std::uint64_t kJournal = 1;  // Of every node.

template <class Value>
Value must(Result<Value> result) {
  if (!result) {
    std::fprintf(stderr, "%s\n", result.error().message.c_str());
    std::abort();
  }
  if constexpr (!std::is_void_v<Value>) return std::move(*result);
}

class Cluster {
 public:
  Cluster(const Scenario& scenario, state::ClusterVersion version);
  Cluster(const Cluster& other);
  Cluster& operator=(const Cluster&) = delete;

  const Scenario& scenario() const { return *scenario_; }
  const store::Reader& reader() const { return store_->reader(); }
  bool has(state::Kind kind) const;  // At its cluster version.
  Instant now() const { return now_; }
  state::FoundJob job(const std::string& name) const;
  std::uint64_t root_uid() const { return job(kRoot).state.uid(); }
  std::vector<state::OwedEntry> owed() const;
  template <class Row>
  std::vector<Row> rows(std::string_view prefix) const {
    return must(state::list_messages<Row>(reader(), prefix));
  }

  // Both set the command's time. submit() is for a request of a user, which the leader prepares.
  template <class Command>
  raft::Outcome apply(state::Kind kind, const Command& command) {
    if constexpr (requires { command.has_now(); }) {
      Command timed = command;
      model::set_time(timed.mutable_now(), now_);
      return apply(state::make_command(kind, timed));
    } else {
      return apply(state::make_command(kind, command));
    }
  }
  raft::Outcome submit(state::Kind kind, const google::protobuf::MessageLite& request);
  // Applies a command that starts a run of the job on all of its nodes.
  template <class Command>
  bool start(state::Kind kind, const std::string& name, Command command) {
    command.set_group(now_.unix_nanos());
    for (const std::string& node : scenario_->nodes_of(name))
      state::add_targets(&command, {{node, kJournal}});
    return apply(kind, command).code == ErrorCode::Ok;
  }
  // Proposes one thing that the state asks for. Returns false if nothing was accepted.
  bool lead();
  // The attempts that were dispatched for the first time since the last call.
  std::vector<state::AttemptOpened> take_launches() { return std::exchange(launches_, {}); }

  // The clock keeps running in both.
  void recover_from(const Cluster& survivor);
  void restore(const Cluster& snapshot);
  // Commands then get the same time, until it is false again.
  void stop_clock(bool is_stopped) { is_clock_stopped_ = is_stopped; }

 private:
  raft::Outcome apply(const raft::Command& command);
  bool start_triggered_step();
  bool start_backfilled_time();
  bool finish_requested_time();

  const Scenario* scenario_;
  std::unique_ptr<store::Store> store_;
  std::uint64_t index_ = 0;
  Instant now_ = kTime - minutes(1);
  bool is_clock_stopped_ = false;
  std::vector<state::AttemptOpened> launches_;
};

}  // namespace dkron::checker
