// A test fixture: the leader's parts on a manual clock, connected as leader::Leader connects them.
#pragma once

#include <gtest/gtest.h>
#include <cstddef>

#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/runner/backfiller.h"
#include "core/runner/deadlines/deadline_watch.h"
#include "core/runner/expiry/job_expiry.h"
#include "core/runner/launcher.h"
#include "core/runner/runner.h"
#include "core/runner/success_watch.h"
#include "core/runner/test_support.h"
#include "core/state/reasons.h"

namespace dkron::runner::testing_support {

class LeaderFixture : public testing::Test {
 protected:
  using Texts = std::vector<std::string>;

  void become_leader(const Decided& decided = {}) {
    ASSERT_TRUE(state::load_index(bench_.store.reader(), &leader_.index));
    launcher_.on_change(state::SchedulerChanged{*state::read_scheduler(bench_.store.reader())});
    runner_.start();
    launcher_.start(decided);
    backfiller_.start();
    success_watch_.start();
    deadline_watch_.start();
    job_expiry_.start();
  }
  void step_down() {
    runner_.stop();
    launcher_.stop();
    backfiller_.stop();
    success_watch_.stop();
    deadline_watch_.stop();
    job_expiry_.stop();
  }
  void publish() {
    for (const state::Change& change : std::exchange(bench_.changes, {})) {
      if (const auto* job = std::get_if<state::JobChanged>(&change)) leader_.index.apply(*job);
      state::notify(launcher_, change);
      state::notify(runner_, change);
      state::notify(backfiller_, change);
      state::notify(success_watch_, change);
      state::notify(deadline_watch_, change);
      state::notify(job_expiry_, change);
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
  GroupIds groups_{leader_.clock};
  Launcher launcher_{leader_.services(), groups_};
  Runner runner_{leader_.services(), groups_};
  Backfiller backfiller_{leader_.services(), groups_};
  SuccessWatch success_watch_{leader_.services()};
  DeadlineWatch deadline_watch_{leader_.services()};
  JobExpiry job_expiry_{leader_.services()};
  std::vector<state::Change> published_;
  int steps_limit_ = 100;  // Of settle(). More steps are taken for an endless loop.
};

}  // namespace dkron::runner::testing_support
