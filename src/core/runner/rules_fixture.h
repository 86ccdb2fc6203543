// A leader whose commands are written as text, for tests in which several rules meet.
#pragma once

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>

#include <cstdint>
#include <string>

#include "backfill.pb.h"
#include "core/runner/leader_fixture.h"
#include "core/state/invariants.h"

namespace dkron::runner::testing_support {

class RulesFixture : public LeaderFixture {
 protected:
  explicit RulesFixture(state::ClusterVersion version = state::kMaxClusterVersion) {
    apply<store::SetClusterVersionCommand>(state::Kind::SetClusterVersion,
                                           "version: " + std::to_string(version));
    apply<store::Pool>(state::Kind::SetPool, "name: 'p' max_running: 1 max_wait_ns: 60000000000");
    fail_over();
  }
  void TearDown() override {
    EXPECT_THAT(state::check_invariants(bench_.store.reader()).value(), testing::IsEmpty());
  }

  void fail_over() {
    step_down();
    become_leader();
    settle();
  }
  // Applies a command without letting the leader react.
  template <class Command>
  void commit(state::Kind kind, const std::string& text) {
    Command command;
    ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &command)) << text;
    if constexpr (requires { command.mutable_now(); })
      model::set_time(command.mutable_now(), leader_.clock.wall());
    const raft::Outcome outcome = bench_.apply(kind, command);
    ASSERT_EQ(outcome.code, ErrorCode::Ok) << outcome.message;
  }
  template <class Command>
  void apply(state::Kind kind, const std::string& text) {
    commit<Command>(kind, text);
    settle();
  }
  // The job's first time is at `second`; 0: it has none.
  void save(const std::string& name, const std::string& fields, std::int64_t second = 0,
            const std::string& schedule = "@every 1h") {
    const std::string next =
        second == 0 ? "" : " next <seconds: " + std::to_string(kStart + second) + ">";
    apply<store::SetJobCommand>(
        state::Kind::SetJob,
        "definition <name: '" + name + "' schedule: '" + schedule + "' " + fields + ">" + next);
  }
  void run(const std::string& name) {
    apply<store::ManualRunCommand>(
        state::Kind::ManualRun,
        "name: '" + name + "' targets: 'n1' group: " + std::to_string(groups_.next()));
  }
  void backfill(const std::string& name, const std::string& request = "parallel: 3") {
    apply<store::StartBackfillCommand>(
        state::Kind::StartBackfill, "name: '" + name +
                                        "' uid: " + std::to_string(bench_.state(name).uid()) +
                                        " request <" + request + "> times <steps_ns: [1, 1, 1]>");
  }
  void hold(const std::string& name) {
    apply<store::HoldJobCommand>(state::Kind::HoldJob,
                                 "name: '" + name + "' hold <reason: 'x' since <seconds: 1>>");
  }
  void release(const std::string& name) {
    apply<store::HoldJobCommand>(state::Kind::HoldJob, "name: '" + name + "'");
  }
  void pause() { apply<store::PauseSchedulerCommand>(state::Kind::PauseScheduler, ""); }
  void resume() { apply<store::ResumeSchedulerCommand>(state::Kind::ResumeScheduler, ""); }
  // The job "x" takes the slot of the pool.
  void fill_pool() {
    save("x", "pool: 'p'");
    run("x");
  }
  void finish_last(bool success = true) { finish(leader_.nodes.dispatched.size() - 1, success); }
  // The jobs of all attempts so far, in order.
  std::string started() const {
    std::string names;
    for (const auto& attempt : published<state::AttemptOpened>()) names += attempt.job->name;
    return names;
  }
};

}  // namespace dkron::runner::testing_support
