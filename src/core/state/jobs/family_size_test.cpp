// The check of a job's parents has the outcomes of release 1.1.0, at a linear cost.
#include <gtest/gtest.h>

#include <map>
#include <set>

#include "core/state/jobs/transaction.h"
#include "core/state/test_support.h"
#include "core/state/txn.h"
#include "lib/base/test_seed.h"

namespace dkron::state {
namespace {

using ParentList = std::vector<std::string>;
using ParentsByJob = std::map<std::string, ParentList>;

raft::Command save_below(const std::string& name, const ParentList& parents) {
  store::SetJobCommand command;
  *command.mutable_definition() = testing_support::job_named(name);
  command.mutable_definition()->mutable_parents()->Assign(parents.begin(), parents.end());
  return make_command(Kind::SetJob, command);
}

raft::Command as_one_write(const std::vector<raft::Command>& commands) {
  store::TransactionCommand transaction;
  for (const raft::Command& command : commands) add_step(command, &transaction);
  return make_command(Kind::Transaction, transaction);
}

// The search of release 1.1.0. Returns its message up to the first comma.
std::string released_refusal(const ParentsByJob& jobs, const std::string& job,
                             const ParentList& parents) {
  std::map<std::string, std::string> children;
  std::map<std::string, std::set<std::string>> reached_from;
  bool has_root = parents.size() < 2;
  for (const std::string& parent : parents) {
    if (!jobs.contains(parent)) return "specified parent job not found";
    std::set<std::string> seen{parent};
    children.try_emplace(parent, job);
    for (std::deque<std::string> open{parent}; !open.empty(); open.pop_front()) {
      reached_from[open.front()].insert(parent);
      has_root |= reached_from[open.front()].size() == parents.size();
      for (const std::string& next : jobs.at(open.front())) {
        if (next == job || children.size() > 1'000) {
          std::string path = " -> " + next;
          for (std::string child = open.front(); child != job; child = children[child])
            path.insert(0, " -> " + child);
          return path.insert(0, "parent job cycle: " + job).substr(0, 1'000);
        }
        children.try_emplace(next, open.front());
        if (seen.insert(next).second) open.push_back(next);
      }
    }
  }
  return has_root ? "" : "the parents have no common ancestor";
}

// Saves the jobs from `first` to `first + 11` at random, in one entry of small transactions.
void compare_with_release(Random& random, std::uint64_t first, ParentsByJob* jobs,
                          testing_support::Bench* bench) {
  const auto any_job = [&] { return std::to_string(first + random.below(12)); };
  std::vector<raft::Command> entry;
  std::vector<std::string> expected(30);
  for (std::string& refusal : expected) {
    ParentsByJob after = *jobs;
    std::vector<raft::Command> steps(1 + random.below(3));
    for (raft::Command& step : steps) {
      const std::string name = any_job();
      ParentList parents(first == 0 ? random.below(4) : 1 + random.below(2));
      std::ranges::generate(parents, any_job);
      std::erase(parents, name);
      step = save_below(name, parents);
      if (refusal.empty()) refusal = released_refusal(after, name, parents);
      after[name] = parents;
    }
    if (refusal.empty()) *jobs = std::move(after);
    entry.push_back(as_one_write(steps));
  }
  const auto outcomes = bench->try_apply(entry).value();
  for (std::size_t i = 0; i < expected.size(); ++i)
    ASSERT_EQ(outcomes[i].message.substr(0, outcomes[i].message.find(',')), expected[i]);
}

TEST(FamilySize, random_saves_have_the_released_outcomes_and_lists_of_children) {
  // Version 3 edits a parent's row for each child, and version 10 once for a transaction.
  std::map<std::uint64_t, std::vector<std::string>> rows;
  const std::uint64_t seed = test_seed();
  for (const std::uint64_t version : {3U, 10U}) {
    SeededRandom random(seed);
    testing_support::Bench bench;
    bench.raise_version(version);
    ParentsByJob jobs;
    for (int round = 0; round < 50; ++round) {
      compare_with_release(random, 0, &jobs, &bench);
      for (const auto& job : jobs) rows[version].push_back(to_row_bytes(bench.state(job.first)));
    }
  }
  EXPECT_EQ(rows[3], rows[10]);
}

TEST(FamilySize, the_limit_of_ancestors_is_where_the_releases_have_it) {
  SeededRandom random(test_seed());
  testing_support::Bench bench;
  ParentsByJob jobs;
  std::vector<raft::Command> chain;
  for (int number = 0; number <= 1'001; ++number) {
    ParentList& parents = jobs[std::to_string(number)];
    if (number > 0) parents = {std::to_string(number - 1)};
    chain.push_back(save_below(std::to_string(number), parents));
  }
  ASSERT_EQ(bench.apply(as_one_write(chain)).message, "");
  for (const ParentList& parents : {ParentList{"1001"}, {"1000", "7"}, {"7", "1000"}, {"999", "7"}})
    EXPECT_EQ(bench.apply(save_below("x", parents)).message, released_refusal(jobs, "x", parents));
  compare_with_release(random, 993, &jobs, &bench);
}

class CountingBatch final : public store::Batch {
 public:
  explicit CountingBatch(store::Batch& base) : base_(base) {}
  Result<std::optional<std::string>> get(std::string_view key) const override {
    auto row = base_.get(key);
    bytes_read_ += row.value().value_or("").size();
    return row;
  }
  Result<void> scan(std::string_view from, std::string_view to,
                    const Visitor& visit) const override {
    return base_.scan(from, to, visit);
  }
  void put(std::string_view key, std::string_view value) override { base_.put(key, value); }
  void erase(std::string_view key) override { base_.erase(key); }
  void set_save_point() override { base_.set_save_point(); }
  void roll_back_to_save_point() override { base_.roll_back_to_save_point(); }
  std::size_t bytes_read() const { return bytes_read_; }

 private:
  store::Batch& base_;
  mutable std::size_t bytes_read_ = 0;
};

TEST(FamilySize, a_transaction_reads_each_row_a_few_times_whatever_its_shape) {
  constexpr int kJobs = 400;
  testing_support::Bench bench;
  bench.raise_version(kPipelineGraphVersion);
  bench.set_job(testing_support::job_named("root"));
  // A fan is rearranged into a chain, and then into full layers.
  for (const int width : {kJobs, 1, 20}) {
    std::vector<raft::Command> saves;
    ParentList above{"root"};
    ParentList layer;
    for (int number = 0; number < kJobs; ++number) {
      saves.push_back(save_below(layer.emplace_back(std::to_string(number)), above));
      if (std::ssize(layer) == width) above = std::exchange(layer, {});
    }
    const raft::Command write = as_one_write(saves);
    CountingBatch batch(bench.store.batch());
    Changes changes;
    Txn txn(batch, 10, changes);
    ASSERT_EQ(apply_command(txn, {write.kind, write.version, 0, write.payload})->message, "");
    EXPECT_LT(batch.bytes_read(), 10 * write.payload.size()) << "width " << width;
  }
}

TEST(FamilySize, a_step_that_is_saved_alone_does_not_read_all_its_ancestors) {
  testing_support::Bench bench;
  bench.raise_version(kPipelineGraphVersion);
  bench.set_job(testing_support::job_named("0"));
  std::optional<model::Ancestry> ancestry;
  for (const char* pass : {"create", "edit"}) {
    for (int number = 1; number <= 300; ++number) {
      const raft::Command save = save_below(std::to_string(number), {std::to_string(number - 1)});
      CountingBatch batch(bench.store.batch());
      Changes changes;
      Txn txn(batch, 10, changes, nullptr, &ancestry);
      ASSERT_EQ(apply_command(txn, {save.kind, save.version, 0, save.payload})->message, "");
      ASSERT_LT(batch.bytes_read(), 1'000U) << pass << " " << number;
    }
  }
}

}  // namespace
}  // namespace dkron::state
