// A restart that schedules first: the due index, its upkeep, and loading the other jobs afterwards.
#include <gmock/gmock.h>

#include <map>

#include "core/runner/due/due_indexer.h"
#include "core/runner/leader_fixture.h"
#include "core/state/index/due_index.h"
#include "core/state/index/job_loader.h"
#include "core/state/invariants.h"
#include "lib/base/test_seed.h"

namespace dkron::runner::testing_support {
namespace {

class Restart : public LeaderFixture {
 protected:
  static constexpr std::uint64_t kTimers = 600;  // Two blocks, and a part of the third.
  static constexpr std::int64_t kFar = 400'000;

  Restart() {
    for (std::uint64_t uid = 1; uid <= kTimers; ++uid) save(name_of(uid), kFar);
  }
  static std::string name_of(std::uint64_t number) { return "t" + std::to_string(number); }
  void save(const std::string& name, std::int64_t second) {
    store::SetJobCommand command;
    *command.mutable_definition() = job_named(name);
    command.mutable_definition()->set_schedule("@at " + format_rfc3339(at(kStart + second)));
    command.mutable_definition()->set_owner(second == kFar ? "far" : "near");
    model::set_time(command.mutable_next(), at(kStart + second));
    model::set_time(command.mutable_now(), leader_.clock.wall());
    ASSERT_EQ(bench_.apply(state::Kind::SetJob, command).code, ErrorCode::Ok);
    due_[name] = second;
  }
  void remove(const std::string& name) {
    store::DeleteJobCommand command;
    command.set_name(name);
    bench_.apply(state::Kind::DeleteJob, command);
    for (const auto& deleted : bench_.changes_of<state::JobDeleted>()) leader_.index.apply(deleted);
    due_.erase(name);
  }
  // One pass of an earlier leader. Returns the number of its log entries.
  std::uint64_t index_due_times(std::size_t many_jobs = 100) {
    EXPECT_TRUE(state::load_index(bench_.store.reader(), &leader_.index));
    const std::uint64_t before = bench_.machine->applied_index();
    DueIndexer indexer(leader_.services(), many_jobs);
    indexer.start();
    leader_.loop.pass(DueIndexer::kInterval);
    settle();
    leader_.index.clear();
    return bench_.machine->applied_index() - before;
  }
  std::vector<std::uint64_t> due_soon() const {
    return state::split_by_due_time(bench_.store.reader(), leader_.clock.wall(), 0)->soon;
  }
  void restart() {
    bench_.changes.clear();
    ASSERT_TRUE(loader_.start(leader_.clock.wall()));
    start_engine();
  }
  void expect_exact_lookup(const std::string& name, std::uint64_t uid) const {
    state::JobRef ref;
    state::JobSummary found;
    EXPECT_EQ(leader_.index.find(name, &ref), due_.contains(name)) << name;
    EXPECT_EQ(ref.uid, bench_.definition(name).uid());
    const auto stored = state::find_job_rows(bench_.store.reader(), uid).value();
    ASSERT_EQ(leader_.index.find(uid, &found), stored.has_value()) << uid;
    EXPECT_TRUE(!stored || found == state::summarize(stored->definition, stored->state));
  }
  void expect_complete_index() const {
    state::JobIndex fresh;
    ASSERT_TRUE(state::load_index(bench_.store.reader(), &fresh));
    ASSERT_FALSE(loader_.is_loading() || leader_.index.is_loading());
    EXPECT_TRUE(leader_.index.page("", 2 * kTimers) == fresh.page("", 2 * kTimers));
    store::JobDefinition owned;
    owned.set_owner("near");
    state::IndexQuery query;
    query.conditions.terms = *state::terms_of(owned);
    EXPECT_EQ(leader_.index.list(query).total, fresh.list(query).total);
  }

  std::map<std::string, std::int64_t> due_;
  Task load_rest_;
  state::JobLoader loader_{{leader_.loop, bench_.store, leader_.index,
                            [this](Task load) { load_rest_ = std::move(load); },
                            [this](const state::JobChanged& job) { engine_.on_job_loaded(job); },
                            [](const Error& error) { FAIL() << error.message; }, 100}};
};

TEST_F(Restart, every_timer_runs_once_and_on_time_whatever_changes_while_jobs_load) {
  SeededRandom random(test_seed());
  const auto below = [&](int limit) { return static_cast<std::int64_t>(random.below(limit)); };
  const auto any_name = [&] { return name_of(1 + random.below(kTimers + 20)); };
  bench_.raise_version(state::kMaxClusterVersion);
  for (int i = 0; i < 15; ++i) save(any_name(), 10 + below(600));
  index_due_times();
  for (int i = 0; i < 15; ++i) save(any_name(), 10 + below(600));
  restart();
  ASSERT_FALSE(leader_.index.check_loaded());

  const std::int64_t loaded_at = 10 + below(290);
  for (std::int64_t second = 6; second <= 700; ++second) {
    pass_until(second);
    if (second == loaded_at) load_rest_();
    const std::uint64_t number = 1 + random.below(random.below(2) == 0 ? 30 : kTimers);
    const std::string name = name_of(number);
    expect_exact_lookup(name, number);
    if (second > 320 || (due_.contains(name) && due_[name] <= second)) continue;
    below(3) == 0 ? remove(name) : save(name, below(2) == 0 ? kFar : second + 1 + below(300));
  }
  std::map<std::string, std::int64_t> launched;
  for (const state::AttemptOpened& run : leader_.nodes.dispatched)
    EXPECT_TRUE(launched.emplace(run.job->name, run.admitted_at.unix_seconds() - kStart).second);
  std::erase_if(due_, [](const auto& job) { return job.second == kFar; });
  EXPECT_EQ(launched, due_);
  expect_complete_index();
  EXPECT_THAT(state::check_invariants(bench_.store.reader()).value(), testing::IsEmpty());
}

TEST_F(Restart, a_timer_that_comes_due_during_a_very_slow_load_runs_afterwards) {
  bench_.raise_version(state::kMaxClusterVersion);
  save("t7", 400);
  index_due_times();
  restart();
  pass_until(410);
  load_rest_();
  pass_until(411);
  EXPECT_THAT(dispatched(), testing::ElementsAre(400));
}

TEST_F(Restart, a_replaced_state_wins_over_a_load_in_progress) {
  bench_.raise_version(state::kMaxClusterVersion);
  index_due_times();
  restart();
  save("restored", 50);
  ASSERT_TRUE(loader_.reload());
  load_rest_();
  leader_.loop.run();
  expect_complete_index();
}

TEST_F(Restart, a_store_whose_jobs_are_mostly_due_is_loaded_at_once) {
  bench_.raise_version(state::kMaxClusterVersion);
  index_due_times();
  for (std::uint64_t uid = 1; uid <= 100; ++uid) save(name_of(uid), 60);
  restart();
  expect_complete_index();
}

TEST_F(Restart, rows_need_many_jobs) {
  bench_.raise_version(state::kMaxClusterVersion);
  EXPECT_EQ(index_due_times(kTimers + 1), 0U);
  EXPECT_EQ(index_due_times(), 1U);
  EXPECT_EQ(bench_.count(state::kDueRows), 2U);
}

TEST_F(Restart, rows_are_renewed_for_deleted_jobs_but_not_for_runs) {
  bench_.raise_version(state::kMaxClusterVersion);
  save("t300", 1);
  index_due_times();
  const std::string row = bench_.store.rows().at(state::due_block_key(1));
  bench_.launch("t300", 1);
  bench_.launch("t300", 3'600);
  EXPECT_EQ(index_due_times(), 0U);
  EXPECT_EQ(bench_.store.rows().at(state::due_block_key(1)), row);
  EXPECT_THAT(due_soon(), testing::ElementsAre(300));

  for (std::uint64_t uid = 1; uid <= 300; ++uid) remove(name_of(uid));
  index_due_times(kTimers);
  EXPECT_EQ(bench_.count(state::kDueRows), 1U);
  EXPECT_THAT(due_soon(), testing::IsEmpty());
}

TEST_F(Restart, the_number_of_jobs_is_stored_and_follows_deletions) {
  const auto count_jobs = [this] { return state::count_jobs(bench_.store.reader()).value(); };
  bench_.raise_version(state::kMaxClusterVersion);
  for (std::uint64_t uid = kTimers + 1; uid <= 5'000; ++uid) save(name_of(uid), kFar);
  remove("t1");
  index_due_times();
  leader_.loop.pass(seconds(1));
  save("uncounted", kFar);
  save("gone", kFar);
  for (const char* name : {"t2", "t4000", "t5000", "gone"}) remove(name);
  EXPECT_EQ(count_jobs(), due_.size());
  EXPECT_THAT(state::check_invariants(bench_.store.reader()).value(), testing::IsEmpty());

  bench_.store.batch().erase(store::keys::name_of(3));
  EXPECT_EQ(state::count_jobs(bench_.store.batch()).value(), due_.size()) << "it reads every job";
}

TEST_F(Restart, the_invariant_finds_a_job_that_the_index_would_hide) {
  bench_.raise_version(state::kMaxClusterVersion);
  index_due_times();
  store::JobState job = bench_.state("t1");
  model::set_time(job.mutable_next(), at(kStart));
  bench_.store.batch().put(store::keys::state(1), state::to_row_bytes(job));
  EXPECT_THAT(state::check_invariants(bench_.store.batch()).value(),
              testing::ElementsAre("job t1: it is due earlier than the due index says"));
}

}  // namespace
}  // namespace dkron::runner::testing_support
