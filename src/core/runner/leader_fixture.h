// A test fixture: the leader's engine on a manual clock.
#pragma once

#include <gtest/gtest.h>
#include <cstddef>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/runner/engine/engine.h"
#include "core/runner/test_support.h"
#include "core/state/reasons.h"

namespace dkron::runner::testing_support {

class LeaderFixture : public testing::Test {
 protected:
  using Texts = std::vector<std::string>;

  // `meanwhile` happens after the engine has read the open runs, and before it takes them over.
  void become_leader(const Decided& decided = {}, const Task& meanwhile = nullptr) {
    ASSERT_TRUE(state::load_index(bench_.store.reader(), &leader_.index));
    start_engine(decided, meanwhile);
  }
  // No timer runs meanwhile, so nothing is launched yet.
  void start_engine(const Decided& decided = {}, const Task& meanwhile = nullptr) {
    const auto is_started = std::make_shared<bool>(false);
    engine_.start(decided, [is_started](const auto& result) { *is_started = result.has_value(); });
    for (bool is_first = true; !*is_started; is_first = false) {
      ASSERT_FALSE(leader_.workers.tasks.empty());
      for (const Task& read : std::exchange(leader_.workers.tasks, {})) read();
      const auto results = leader_.loop.take_tasks();
      if (is_first && meanwhile) meanwhile();
      for (const Task& result : results) result();
    }
  }
  void step_down() { engine_.stop(); }
  void publish() {
    for (const state::Change& change : std::exchange(bench_.changes, {})) {
      if (const auto* job = std::get_if<state::JobChanged>(&change)) leader_.index.apply(*job);
      engine_.on_change(change);
      published_.push_back(change);
    }
  }
  void settle() {
    publish();
    leader_.loop.run();
    for (int steps = 0; !leader_.workers.tasks.empty() || !leader_.proposals.empty(); ++steps) {
      ASSERT_LT(steps, steps_limit_);
      if (!leader_.workers.tasks.empty()) {
        leader_.work();
        continue;
      }
      const Proposal proposal = std::move(leader_.proposals.front());
      leader_.proposals.pop_front();
      const auto outcomes = bench_.try_apply(proposal.commands);
      publish();
      proposal.callback(outcomes);
      leader_.loop.run();
    }
  }
  void pass_until(std::int64_t second) {
    settle();
    while (leader_.clock.wall() < at(kStart + second)) {
      leader_.loop.pass(seconds(1));
      settle();
    }
  }
  // Ends the attempt that was dispatched as the `number`-th, counted from 0.
  void finish(std::size_t number, bool success) {
    ASSERT_LT(number, leader_.nodes.dispatched.size());
    const state::AttemptOpened attempt = leader_.nodes.dispatched[number];
    store::DoneCommand done =
        bench_.done_of(attempt.job->name, 0, success, attempt.node, attempt.attempt);
    done.set_group(attempt.group);
    model::set_time(done.mutable_finished_at(), leader_.clock.wall());
    model::set_time(done.mutable_now(), leader_.clock.wall());
    ASSERT_EQ(bench_.apply(state::Kind::Done, done).code, ErrorCode::Ok);
    settle();
  }
  // The scheduled time of each dispatched attempt, in seconds from the start.
  std::vector<std::int64_t> dispatched() const {
    std::vector<std::int64_t> times;
    times.reserve(leader_.nodes.dispatched.size());
    for (const state::AttemptOpened& attempt : leader_.nodes.dispatched)
      times.push_back(attempt.scheduled_at.unix_seconds() - kStart);
    return times;
  }
  template <class Kind>
  std::vector<Kind> published() const {
    std::vector<Kind> found;
    for (const state::Change& change : published_) {
      if (const Kind* wanted = std::get_if<Kind>(&change)) found.push_back(*wanted);
    }
    return found;
  }
  // "FIRST+COUNT REASON" for each row of the job "a", oldest first; one with a run ends in "run".
  Texts rows() const {
    Texts texts;
    for (const store::LedgerRow& row : bench_.ledger("a")) {
      texts.insert(texts.begin(), std::to_string(row.first().seconds() - kStart) + "+" +
                                      std::to_string(row.count()) + " " +
                                      std::string(state::reason_name(row.reason())) +
                                      (row.group() != 0 ? " run" : ""));
    }
    return texts;
  }

  Leader leader_;
  Bench& bench_ = leader_.bench;
  Engine engine_{leader_.services()};
  GroupIds& groups_ = engine_.groups();
  Launcher& launcher_ = engine_.launcher();
  Runner& runner_ = engine_.runner();
  std::vector<state::Change> published_;
  int steps_limit_ = 100;  // Of settle(). More steps are taken for an endless loop.
};

}  // namespace dkron::runner::testing_support
