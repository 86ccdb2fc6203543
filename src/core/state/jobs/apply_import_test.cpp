#include <gtest/gtest.h>

#include "core/state/command_table.h"
#include "core/state/test_support.h"
#include "migration.pb.h"

namespace dkron::state {
namespace {

class ImportHistory : public testing::Test {
 protected:
  static Instant second(std::int64_t offset) {
    return testing_support::at(testing_support::kStart + offset);
  }

  void add_job(const std::string& schedule, bool is_disabled) {
    store::JobDefinition definition;
    definition.set_name("a");
    definition.set_schedule(schedule);
    definition.set_disabled(is_disabled);
    bench.set_job(definition);
    command.set_name("a");
  }

  void add_executions(int first, int count) {
    command.clear_executions();
    for (int i = first; i < first + count; ++i) {
      store::Execution* row = command.add_executions()->mutable_row();
      row->set_attempt(1);
      row->set_success(true);
      model::set_time(row->mutable_finished_at(), second(i - 1000));
    }
  }

  ErrorCode submit() {
    const auto payload = find_command(Kind::ImportHistory)
                             ->prepare({bench.store.reader(), second(0), TimeZone::utc(), "me"},
                                       command.SerializeAsString());
    if (!payload) return payload.error().code;
    store::ImportHistoryCommand prepared;
    prepared.ParseFromString(*payload);
    return bench.apply(Kind::ImportHistory, prepared).code;
  }

  Instant next() const { return model::get_time(bench.state("a").next()); }

  testing_support::Bench bench;
  store::ImportHistoryCommand command;
};

TEST_F(ImportHistory, can_be_repeated_even_after_trimming_and_triggers_nothing) {
  add_job("@manually", false);
  command.set_adds_to_counters(true);
  for (const int first : {0, 100, 0, 100}) {
    add_executions(first, 100);
    ASSERT_EQ(submit(), ErrorCode::Ok);
    EXPECT_EQ(bench.changes.size(), bench.changes_of<JobChanged>().size());
  }
  EXPECT_EQ(bench.state("a").success_count(), 200);
  EXPECT_EQ(bench.state("a").execution_count(), 100U);
  EXPECT_EQ(bench.count("x/"), 100U);
}

TEST_F(ImportHistory, older_results_do_not_replace_newer_ones) {
  add_job("@manually", false);
  store::JobState& results = *command.mutable_results();
  results.set_status("failed");
  results.set_error_count(9);
  model::set_time(results.mutable_last_error(), second(-5));
  ASSERT_EQ(submit(), ErrorCode::Ok);
  results.set_status("success");
  results.set_error_count(2);
  model::set_time(results.mutable_last_error(), second(-50));
  ASSERT_EQ(submit(), ErrorCode::Ok);
  EXPECT_EQ(bench.state("a").status(), "failed");
  EXPECT_EQ(bench.state("a").error_count(), 9);
}

TEST_F(ImportHistory, sets_the_phase_of_an_interval) {
  add_job("@every 100s", false);
  for (const int phase : {30, -270}) {
    model::set_time(command.mutable_phase(), second(phase));
    ASSERT_EQ(submit(), ErrorCode::Ok);
    EXPECT_EQ(next(), second(30));
  }
}

TEST_F(ImportHistory, enables_a_job_from_a_past_time_only_once) {
  add_job("* * * * * *", true);
  for (const int after : {-10, -20}) {
    model::set_time(command.mutable_enable_after(), second(after) + milliseconds(500));
    ASSERT_EQ(submit(), ErrorCode::Ok);
    EXPECT_FALSE(bench.definition("a").disabled());
    EXPECT_EQ(next(), second(-9));
  }
}

TEST_F(ImportHistory, is_bounded_and_needs_cluster_version_6) {
  EXPECT_EQ(requirement_of(Kind::ImportHistory).version, 6U);
  EXPECT_EQ(submit(), ErrorCode::NotFound);
  add_job("@manually", false);
  add_executions(0, 101);
  EXPECT_EQ(submit(), ErrorCode::TooLarge);
  add_executions(0, 1);
  command.mutable_executions(0)->mutable_output()->assign(600'000, 'x');
  EXPECT_EQ(submit(), ErrorCode::TooLarge);
  command.mutable_executions(0)->mutable_row()->clear_finished_at();
  EXPECT_EQ(submit(), ErrorCode::InvalidArgument);
}

}  // namespace
}  // namespace dkron::state
