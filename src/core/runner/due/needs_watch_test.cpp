// The job "r" needs the job "a", or its step "b".
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "core/runner/due_jobs.h"
#include "core/runner/pipeline_fixture.h"
#include "core/state/backfill/backfill_rows.h"
#include "core/state/needs/judge.h"
#include "core/state/reasons.h"
#include "lib/base/test_seed.h"
#include "reports.pb.h"

namespace dkron::runner {
namespace {

using testing::HasSubstr;
using testing_support::at;
using testing_support::kStart;

class JobNeeds : public testing_support::PipelineFixture {
 protected:
  JobNeeds() { steps_limit_ = 1'000; }

  static std::string need_of(const std::string& job, int within_s = 100, int wait_s = 30) {
    return " needs <job: '" + job + "' within_ns: " + std::to_string(within_s) +
           "000000000 max_wait_ns: " + std::to_string(wait_s) + "000000000> ";
  }
  // The ledger of "r", oldest first.
  Texts times() const {
    Texts texts;
    for (const store::LedgerRow& row : bench_.ledger("r")) {
      texts.insert(texts.begin(),
                   std::to_string(row.first().seconds() - kStart) + " " +
                       (row.group() != 0 ? "run" : std::string(state::reason_name(row.reason()))));
    }
    return texts;
  }
  // "failed@10", or "met".
  std::string status(std::int64_t second) const {
    const store::Reader& reader = bench_.store.reader();
    const auto needs =
        state::preview_needs(reader, state::find_job_rows(reader, "r").value().value().definition,
                             at(kStart + second), TimeZone::utc(), leader_.clock.wall())
            .value();
    if (needs.state == state::NeedsState::Met) return "met";
    return state::need_state_name(needs.unmet.state()) +
           (needs.unmet.has_time() ? "@" + std::to_string(needs.unmet.time().seconds() - kStart)
                                   : "");
  }
  void backfill_times(const std::string& name, const std::vector<Instant>& list) {
    apply<store::StartBackfillCommand>(state::Kind::StartBackfill,
                                       "uid: " + std::to_string(bench_.state(name).uid()) +
                                           " request <parallel: 1> times <" +
                                           state::encode_times(list).ShortDebugString() + ">");
  }
  void run_with(const std::string& fields) {
    apply<store::ManualRunCommand>(
        state::Kind::ManualRun,
        "name: 'a' targets: 'n1' group: " + std::to_string(groups_.next()) + " " + fields);
  }
  template <class Command>
  std::string refusal(state::Kind kind, const std::string& text) {
    Command command;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &command));
    return bench_.apply(kind, command).message;
  }
};

TEST_F(JobNeeds, an_equal_time_counts_and_the_wait_outlasts_a_failover_and_the_missed_run_window) {
  save("a", "", 10);
  save("r", need_of("a", 100, 200) + "missed_runs <policy: SKIP>", 10);
  pass_until(100);
  fail_over();
  EXPECT_EQ(times(), Texts{"10 needs"});
  EXPECT_EQ(status(10), "running@10");
  end("a");
  EXPECT_EQ(times(), Texts{"10 run"});
  EXPECT_EQ(dispatched().back(), 10);
}

TEST_F(JobNeeds, waiting_times_that_are_judged_together_have_the_statuses_of_each_alone) {
  SeededRandom random(test_seed());
  save("a", "", 10, "@every 17s");
  save("never", "", 100'000);
  save("c", "", 12, "@every 40s");
  save("r", need_of("a", 12, 500) + need_of("never", 30, 500) + need_of("c", 5, 500), 5,
       "@every 1s");
  for (int second = 10; second < 150; second += 17) {
    pass_until(second);
    random.below(2) == 0 ? fail("a") : end("a");
  }
  const store::Reader& reader = bench_.store.reader();
  const auto job = bench_.definition("r");
  const TimeZone zone = TimeZone::utc();
  auto judge = state::WaitJudge::read(reader, job, zone).value();
  ASSERT_GT(judge.times().size(), 100U);
  for (int round = 0; round < 300; ++round) {
    const Instant time = model::get_time(judge.times()[random.below(judge.times().size())].time());
    const auto alone = state::judge_needs(reader, job, time, &zone).value();
    const auto together = judge.judge(time).value();
    for (int i = 0; i < alone.size(); ++i)
      ASSERT_EQ(together[i].ShortDebugString(), alone[i].ShortDebugString());
  }
}

TEST_F(JobNeeds, each_time_gets_its_own_verdict_although_executions_are_trimmed) {
  save("a", "keep_executions: 1", 10, "@every 10s");
  save("r", need_of("a"), 15, "@every 10s");
  for (const int second : {10, 20, 30, 40, 50}) {
    pass_until(second);
    second == 20 ? fail("a") : end("a");
  }
  pass_until(54);
  EXPECT_EQ(times(), (Texts{"15 run", "25 needs", "35 run", "45 run"}));
  EXPECT_EQ(status(15), "met");
  pass_until(55);
  EXPECT_EQ(times().at(1), "25 needs not met");
  EXPECT_EQ(bench_.state("r").last_missed().seconds(), kStart + 25);
  ASSERT_EQ(published<state::Alert>().size(), 1U);
  EXPECT_THAT(published<state::Alert>()[0].text,
              HasSubstr("job a failed for " + format_rfc3339(at(kStart + 20))));
}

TEST_F(JobNeeds, times_that_start_in_turn_share_one_wait_for_a_node) {
  save("a", "", 10);
  save("r", need_of("a", 100, 200) + "concurrency: 'queue' wait_for_node_ns: 20000000000", 10,
       "@every 1s");
  pass_until(12);
  leader_.nodes.dead = {"n1"};
  end("a");
  pass_until(30);
  EXPECT_EQ(bench_.state("r").error_count(), 0);
  pass_until(40);
  EXPECT_GE(bench_.state("r").error_count(), 3);
  EXPECT_EQ(bench_.state("r").waiting_times(), 0U);
}

TEST_F(JobNeeds, a_success_from_before_the_need_counts_but_only_within_the_window) {
  save("a", "", 10);
  pass_until(10);
  end("a");
  save("r", need_of("a", 10), 20, "@every 1s");
  pass_until(21);
  EXPECT_EQ(times(), (Texts{"20 run", "21 needs"}));
  EXPECT_EQ(status(21), "no_time");
}

TEST_F(JobNeeds, a_time_that_was_held_or_disabled_hides_an_older_success) {
  save("a", "", 10, "@every 10s");
  save("r", need_of("a"), 35);
  pass_until(10);
  end("a");
  hold("a");
  pass_until(45);
  EXPECT_EQ(status(35), "not_run@30");
  release("a");
  backfill_times("a", {at(kStart + 30)});
  end("a");
  EXPECT_EQ(times(), Texts{"35 run"});
  pass_until(50);
  end("a");
  apply<store::ToggleJobCommand>(state::Kind::ToggleJob, "name: 'a' wish: DISABLE");
  EXPECT_EQ(status(55), "met");
  EXPECT_EQ(status(65), "not_run@60");
}

TEST_F(JobNeeds, after_a_pause_both_jobs_are_due_and_the_wait_begins_then) {
  save("a", "", 10, "@every 100s");
  save("r", need_of("a", 200, 10), 115);
  pass_until(10);
  end("a");
  pause();
  pass_until(150);
  EXPECT_THAT(
      due_jobs_text(
          list_due_jobs(bench_.store.reader(), leader_.clock.wall(), TimeZone::utc()).value()),
      HasSubstr("r: will run once if job a succeeds"));
  resume();
  pass_until(158);
  EXPECT_EQ(times(), Texts{"115 needs"});
  end("a");
  EXPECT_EQ(times(), Texts{"115 run"});
}

TEST_F(JobNeeds,
       a_manual_run_without_inputs_makes_up_for_the_latest_time_and_a_replay_for_its_own) {
  save("a", "", 10, "@every 10s");
  save("r", need_of("a"), 11, "@every 10s");
  pass_until(22);
  fail("aa");
  run_with("inputs <args: 'dry'>");
  end("a");
  EXPECT_EQ(times(), (Texts{"11 needs", "21 needs"}));
  run("a");
  end("a");
  EXPECT_EQ(times(), (Texts{"11 needs", "21 run"}));
  run_with("repeats: 'x' scheduled_at <seconds: " + std::to_string(kStart + 10) + ">");
  end("a");
  EXPECT_EQ(times(), (Texts{"11 run", "21 run"}));
}

TEST_F(JobNeeds, a_retry_or_the_late_result_of_a_lost_run_meets_a_need_and_all_must_be_met) {
  save("a", "", 10);
  save("c", "retries: 1", 10);
  save("r", need_of("a") + need_of("c"), 11);
  pass_until(11);
  const std::int64_t group = open_runs("a").at(0).group();
  end("a", "lost: true");
  fail("c");
  EXPECT_EQ(status(11), "lost@10");
  report("a", group, "success: true");
  pass_until(13);
  EXPECT_EQ(times(), Texts{"11 needs"});
  EXPECT_EQ(bench_.ledger("r").at(0).blocked_by_job(), "c");
  finish_last();
  EXPECT_EQ(times(), Texts{"11 run"});
}

TEST_F(JobNeeds, a_run_that_failed_on_one_node_does_not_count) {
  save("a", "keep_executions: 1", 10);
  save("r", need_of("a"), 20);
  pass_until(10);
  end("a");
  run_with("targets: ['n2', 'n3'] repeats: 'x' scheduled_at <seconds: " +
           std::to_string(kStart + 10) + ">");
  for (const std::size_t attempt : {1U, 2U, 3U}) finish(attempt, attempt != 1);
  EXPECT_EQ(status(20), "partially_failed@10");
}

TEST_F(JobNeeds, a_step_has_the_time_of_its_root_and_a_resume_or_a_mark_meets_the_need) {
  save("a", "", 10, "@every 10s");
  step("b", "a");
  save("r", need_of("b"), 11, "@every 10s");
  pass_until(11);
  EXPECT_EQ(status(11), "pending@10");
  fail("a");
  EXPECT_EQ(status(11), "not_run@10");
  resume_run();
  end("ab");
  pass_until(21);
  end("a");
  fail("b");
  EXPECT_EQ(times(), (Texts{"11 run", "21 needs"}));
  resume_run("marked_step: 'b' mark_reason: 'done'", 1);
  EXPECT_EQ(times(), (Texts{"11 run", "21 run"}));
}

class JobNeedsWithRivals : public JobNeeds, public testing::WithParamInterface<const char*> {};
INSTANTIATE_TEST_SUITE_P(Policies, JobNeedsWithRivals,
                         testing::Values("concurrency: 'forbid'", "concurrency: 'queue'",
                                         "concurrency: 'replace'", "max_active_runs: 1",
                                         "concurrency: 'forbid' concurrency_scope: 'node'"));

TEST_P(JobNeedsWithRivals, times_that_are_released_together_run_one_after_another) {
  save("a", "", 10);
  save("r", need_of("a") + GetParam(), 11, "@every 5s");
  pass_until(22);
  end("a");
  for (int runs = 0; runs < 3; ++runs) {
    EXPECT_EQ(open_runs("r").size(), 1U);
    end("r");
  }
  EXPECT_THAT(dispatched(), testing::ElementsAre(10, 11, 16, 21));
}

TEST_P(JobNeedsWithRivals, removing_the_last_need_releases_all_times_one_after_another) {
  save("a", "", 10);
  save("r", need_of("a") + GetParam(), 11, "@every 5s");
  pass_until(22);
  save("r", GetParam(), 0, "@every 5s");
  for (int runs = 0; runs < 3; ++runs) {
    ASSERT_EQ(open_runs("r").size(), 1U);
    end("r");
  }
  EXPECT_THAT(dispatched(), testing::ElementsAre(10, 11, 16, 21));
}

TEST_F(JobNeeds, a_run_that_ends_between_two_verdicts_does_not_let_the_later_time_start) {
  save("a", "", 10);
  save("r", need_of("a") + "concurrency: 'forbid'", 11, "@every 5s");
  pass_until(22);
  end("a");
  auto done = bench_.done_of("r", 22, true);
  done.set_group(open_runs("r").at(0).group());
  ASSERT_EQ(bench_.apply(state::Kind::Done, done).message, "");
  const store::Reader& reader = bench_.store.reader();
  const auto starts = [&](std::int64_t second) {
    return state::may_end_wait(reader, state::find_job_rows(reader, "r").value().value(),
                               at(kStart + second), state::NeedsState::Met, at(kStart + 23))
        ->starts();
  };
  EXPECT_FALSE(starts(21));
  EXPECT_TRUE(starts(16));
}

TEST_F(JobNeeds, a_hold_ends_the_wait_and_removing_the_need_starts_the_run) {
  save("a", "", 10);
  save("r", need_of("a"), 11, "@every 5s");
  pass_until(12);
  hold("r");
  release("r");
  pass_until(16);
  save("r", "", 0, "@every 5s");
  EXPECT_EQ(times(), (Texts{"11 held", "16 run"}));
}

TEST_F(JobNeeds, a_time_beyond_the_limit_of_waiting_times_is_skipped_at_once) {
  save("a", "", 1'000);
  save("r", need_of("a", 1, 1'000), 1, "@every 1s");
  runner_.stop();
  pass_until(state::kWaitingTimesLimit + 1);
  EXPECT_EQ(times().back(), "501 needs not met");
  EXPECT_THAT(published<state::Alert>().at(0).text, HasSubstr("too many times were waiting"));
}

TEST_F(JobNeeds, a_backfill_follows_that_of_the_needed_job_and_skips_what_fails_there) {
  save("a", "", 1'000, "@every 1000s");
  save("r", need_of("a", 5'000), 1'001, "@every 1000s");
  backfill_times("r", {at(kStart - 2'999), at(kStart - 1'999), at(kStart - 999)});
  backfill_times("a", {at(kStart - 3'000), at(kStart - 2'000), at(kStart - 1'000)});
  end("a");
  pass_until(1);
  end("r");
  fail("a");
  end("a");
  pass_until(29);
  EXPECT_TRUE(open_runs("r").empty());
  pass_until(31);
  EXPECT_EQ(dispatched().back(), -999);
  end("r");
  const auto row =
      state::find_backfill(bench_.store.reader(), bench_.state("r").uid()).value().value();
  EXPECT_EQ(row.status(), store::Backfill::COMPLETED);
  EXPECT_EQ(row.skipped(), 1U);
  EXPECT_EQ(published<state::Alert>().size(), 1U);
}

TEST_F(JobNeeds, a_result_that_arrives_just_after_an_outage_still_counts) {
  save("a", "", 10);
  save("r", need_of("a"), 11);
  pass_until(11);
  step_down();
  pass_until(100);
  fail_over();
  pass_until(105);
  end("a");
  EXPECT_EQ(times(), Texts{"11 run"});
}

TEST_F(JobNeeds, a_need_that_was_met_is_judged_again_after_a_replay) {
  save("a", "", 10);
  save("c", "", 10);
  save("r", need_of("a") + need_of("c"), 11);
  pass_until(11);
  end("a");
  run_with("repeats: 'x' scheduled_at <seconds: " + std::to_string(kStart + 10) + ">");
  fail("a");
  end("c");
  EXPECT_EQ(times(), Texts{"11 needs"});
}

TEST_F(JobNeeds, a_released_time_waits_for_a_rival_only_until_max_wait) {
  save("a", "", 10);
  save("r", need_of("a") + "concurrency: 'forbid'", 10);
  run("r");
  pass_until(10);
  end("a");
  pass_until(41);
  EXPECT_EQ(times(), Texts{"10 concurrency"});
}

TEST_F(JobNeeds, a_manual_run_from_before_the_need_counts) {
  save("a", "", 10);
  pass_until(11);
  fail("a");
  run("a");
  end("a");
  save("r", need_of("a"), 20);
  EXPECT_EQ(status(20), "met");
}

TEST_F(JobNeeds, one_slow_run_costs_a_backfill_one_time) {
  save("a", "", 1'000, "@every 1000s");
  save("r", need_of("a"), 1'001, "@every 1000s");
  backfill_times("a", {at(kStart - 2'000), at(kStart - 1'000)});
  backfill_times("r", {at(kStart - 1'999), at(kStart - 999)});
  pass_until(40);
  end("aa");
  pass_until(41);
  EXPECT_EQ(dispatched().back(), -999);
}

TEST_F(JobNeeds, each_part_of_a_reported_run_updates_its_result) {
  save("a", "", 1'000, "@every 1000s");
  save("r", need_of("a"), 20);
  const auto report_part = [this](const std::string& fields) {
    const std::string group = " group: " + std::to_string(at(kStart).unix_nanos());
    const std::string time = " <seconds: " + std::to_string(kStart) + "> ";
    apply<store::ReportRunsCommand>(
        state::Kind::ReportRuns,
        "reporter: 'n' runs <job: 'a' uid: " + std::to_string(bench_.state("a").uid()) + group +
            " attempts <row <attempt: 1" + group + " scheduled_at" + time + "finished_at" + time +
            fields + ">>>");
  };
  report_part("node: 'n1' success: true");
  EXPECT_EQ(status(20), "met");
  report_part("node: 'n2'");
  EXPECT_EQ(status(20), "partially_failed@0");
}

TEST_F(JobNeeds, unknown_jobs_cycles_and_deleting_a_needed_job_are_refused) {
  const auto saving = [this](const std::string& fields) {
    return refusal<store::SetJobCommand>(state::Kind::SetJob, "definition <" + fields + ">");
  };
  const auto deleting = [this](const std::string& name) {
    return refusal<store::DeleteJobCommand>(state::Kind::DeleteJob, "name: '" + name + "'");
  };
  save("a", "");
  step("b", "a");
  EXPECT_THAT(saving("name: 'a'" + need_of("b")), HasSubstr("cycle"));
  save("r", need_of("b"));
  EXPECT_THAT(saving("name: 'x'" + need_of("y")), HasSubstr("job y not found"));
  EXPECT_THAT(saving("name: 'a'" + need_of("r")), HasSubstr("cycle"));
  EXPECT_THAT(saving("name: 'a' parent_job: 'r'"), HasSubstr("cycle"));
  EXPECT_THAT(deleting("b"), HasSubstr("other jobs need it"));
  EXPECT_EQ(deleting("r"), "");
  EXPECT_EQ(deleting("b"), "");
}

}  // namespace
}  // namespace dkron::runner
