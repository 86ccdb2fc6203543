// Each test begins with a history that has every property, and plants one fault in it.
#include "world/properties/properties.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <ranges>

namespace dkron::sim::world {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// The job `load` has one scheduled time, for which it and its step `send` have succeeded.
class WorldProperties : public testing::Test {
 protected:
  WorldProperties() {
    history_.jobs = {{.name = "load", .root = "load", .period = minutes(1)},
                     {"send", "load", {"load"}}};
    run("load", 0);
    run("send", 2);
    View rest{at(100), View::Moment::Rest};
    rest.ledger = {{"load", at(0), at(0), "launched", "", "success"}};
    history_.views = {rest, rest};
    history_.views.back().at = at(200);
    history_.views.back().moment = View::Moment::End;
  }

  static Instant at(int second) { return Instant::from_unix(1'806'192'000 + second); }

  // It succeeds after a second.
  Process& run(const std::string& job, int second) {
    const Values received = job == "load" ? Values() : Values{{"load", "1"}};
    return history_.processes.emplace_back(Process{job,
                                                   work_,
                                                   "node1",
                                                   at(second).unix_nanos(),
                                                   1,
                                                   at(second),
                                                   at(second + 1),
                                                   Process::End::Success,
                                                   received,
                                                   {{job, "1"}}});
  }

  Request& ask(Request::Intent intent, int second, const std::string& job = "") {
    return history_.requests.emplace_back(Request{.intent = intent,
                                                  .job = job,
                                                  .works = {work_},
                                                  .sent = at(second),
                                                  .answered = at(second),
                                                  .answer = Request::Answer::Accepted});
  }

  void fail_step() { history_.processes.back().end = Process::End::Failure; }
  void list_step(View& view) { view.owed.push_back({"load", at(0), at(0), "failed", "send"}); }
  std::vector<std::string> faults() const {
    return judge(history_).faults | std::views::keys | std::ranges::to<std::vector>();
  }

  const Work work_{at(0), "load"};
  History history_{at(0), at(60)};
};

TEST_F(WorldProperties, accept_a_plain_success) {
  EXPECT_THAT(faults(), IsEmpty());
}

TEST_F(WorldProperties, let_only_a_lost_history_lose_a_write) {
  ask(Request::Intent::Save, 10, "note").works.clear();
  EXPECT_THAT(faults(), ElementsAre("loses-write"));
  history_.faults = {{Fault::Kind::Recovery, "server1", at(11), at(20)}};
  EXPECT_THAT(faults(), ElementsAre("loses-write"));
  history_.faults.front().from = at(9);
  EXPECT_THAT(faults(), IsEmpty());
}

TEST_F(WorldProperties, compare_the_ledger_with_the_processes) {
  ShownTimes& row = history_.views.back().ledger.front();
  history_.faults = {{Fault::Kind::Recovery, "server1", at(-1), at(20)}};
  row = {"load", at(0), at(0), "missed", "superseded"};
  EXPECT_THAT(faults(), ElementsAre("denies-run"));
  row.may_have_run = true;
  EXPECT_THAT(faults(), IsEmpty());
  history_.faults.clear();
  EXPECT_THAT(faults(), ElementsAre("gives-false-reason"));
  history_.views.back().ledger.clear();
  EXPECT_THAT(faults(), ElementsAre("lacks-outcome"));
}

TEST_F(WorldProperties, let_a_success_repeat_only_if_a_user_names_it) {
  run("send", 20);
  EXPECT_THAT(faults(), ElementsAre("restarts-step"));
  ask(Request::Intent::Consent, 10);
  EXPECT_THAT(faults(), ElementsAre("repair-repeats"));
  ask(Request::Intent::Repeat, 11);
  EXPECT_THAT(faults(), IsEmpty());
  run("send", 30);
  EXPECT_THAT(faults(), ElementsAre("restarts-step"));
}

TEST_F(WorldProperties, excuse_the_retry_of_a_lost_attempt_only_if_the_job_allows_it) {
  Process& retry = run("send", 30);
  retry.run = at(2).unix_nanos();
  retry.attempt = 2;
  history_.faults = {{Fault::Kind::Cut, "node1", at(2), at(29)}};
  EXPECT_THAT(faults(), ElementsAre("restarts-retry"));
  history_.jobs.back().retries_lost = true;
  EXPECT_THAT(faults(), IsEmpty());
  history_.faults.front().machine = "node2";
  EXPECT_THAT(faults(), ElementsAre("restarts-retry"));
}

TEST_F(WorldProperties, want_undone_work_listed_until_it_is_closed) {
  fail_step();
  EXPECT_THAT(faults(), ElementsAre("forgets-time"));
  for (View& view : history_.views) list_step(view);
  EXPECT_THAT(faults(), ElementsAre("list-stays"));
  ask(Request::Intent::Dismiss, 150);
  EXPECT_THAT(faults(), ElementsAre("list-stays", "reopens"));
  history_.views.back().owed.clear();
  EXPECT_THAT(faults(), IsEmpty());
}

TEST_F(WorldProperties, want_a_cleanup_after_the_repair) {
  history_.jobs.back().when = Job::When::Finally;
  history_.processes.front().end = Process::End::Failure;
  ask(Request::Intent::Finish, 10);
  run("load", 11);
  EXPECT_THAT(faults(), ElementsAre("forgets-cleanup"));
  run("send", 13);
  EXPECT_THAT(faults(), IsEmpty());
}

TEST_F(WorldProperties, want_the_values_of_the_same_work) {
  history_.processes.back().received = {{"load", "2"}};
  EXPECT_THAT(faults(), ElementsAre("gets-wrong-value"));
  history_.processes.back().received.clear();
  EXPECT_THAT(faults(), ElementsAre("lacks-values"));
  history_.processes.front().ended = at(5);
  EXPECT_THAT(faults(), ElementsAre("starts-before-parent"));
}

TEST_F(WorldProperties, let_nothing_start_during_a_hold) {
  ask(Request::Intent::Hold, 1, "send").works.clear();
  EXPECT_THAT(faults(), ElementsAre("ignores-hold"));
  ask(Request::Intent::Release, 2, "send").works.clear();
  EXPECT_THAT(faults(), IsEmpty());
}

TEST_F(WorldProperties, let_jobs_with_one_key_overlap_only_after_a_loss) {
  for (Job& job : history_.jobs) {
    job.concurrency = "queue";
    job.key = "shared";
  }
  history_.jobs.back().when = Job::When::Failure;
  history_.processes.front().ended = at(5);
  history_.processes.back().received.clear();
  EXPECT_THAT(faults(), ElementsAre("overlaps"));
  history_.faults = {{Fault::Kind::Stopped, "node1", at(1), at(30)}};
  EXPECT_THAT(faults(), IsEmpty());
}

TEST_F(WorldProperties, want_an_incident_for_owed_work_and_its_resolution) {
  history_.has_receiver = true;
  list_step(history_.views.front());
  EXPECT_THAT(faults(), ElementsAre("tells-nobody"));
  history_.messages = {{at(10), "dkron/job/load"}};
  EXPECT_THAT(faults(), ElementsAre("leaves-incident-open"));
  history_.messages.push_back({at(150), "dkron/job/load", true});
  EXPECT_THAT(faults(), IsEmpty());
}

}  // namespace
}  // namespace dkron::sim::world
