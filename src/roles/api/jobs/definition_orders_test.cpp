#include "roles/api/jobs/definition_orders.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "core/state/test_support.h"
#include "lib/base/test_seed.h"
#include "lib/base/text/ascii.h"

namespace dkron::api {
namespace {

int sort_texts_read = 0;

std::string counted_owner(const model::Job& job) {
  ++sort_texts_read;
  return job.owner;
}

class DefinitionOrdersTest : public testing::Test {
 protected:
  static constexpr std::uint64_t kJobs = 2'400;

  DefinitionOrdersTest() {
    for (std::uint64_t number = 0; number < kJobs; ++number) save(number);
  }

  void save(std::uint64_t number) {
    auto job = state::testing_support::job_named(std::to_string(number));
    job.set_owner((random_.below(2) == 0 ? "team" : "TEAM") + std::to_string(random_.below(300)));
    owners_[job.name()] = ascii_lower(job.owner());
    bench_.set_job(job);
    index_.apply(bench_.changes_of<state::JobChanged>().at(0));
  }

  void remove(std::uint64_t number) {
    store::DeleteJobCommand command;
    command.set_name(std::to_string(number));
    if (owners_.erase(command.name()) == 0) return;
    bench_.apply(state::Kind::DeleteJob, command);
    index_.apply(bench_.changes_of<state::JobDeleted>().at(0));
  }

  void check(const state::IndexQuery& query) {
    std::vector<std::string> all;
    for (const auto& [name, owner] : owners_) {
      if (name.find(query.text) != std::string::npos) all.push_back(name);
    }
    std::ranges::stable_sort(all, {}, [this](const std::string& name) { return owners_[name]; });
    if (query.descending) std::ranges::reverse(all);
    std::vector<std::string> expected, names;
    for (std::uint64_t i = query.start; i < std::min<std::uint64_t>(query.end, all.size()); ++i)
      expected.push_back(all[i]);
    const auto page = orders_.list(counted_owner, query, index_, bench_.store.reader()).value();
    names.reserve(page.jobs.size());
    for (const state::JobRef& job : page.jobs) names.push_back(job.name);
    EXPECT_EQ(page.total, all.size());
    EXPECT_EQ(names, expected);
  }

  int count_reads() {
    sort_texts_read = 0;
    check({});
    return sort_texts_read;
  }

  SeededRandom random_{test_seed()};
  state::testing_support::Bench bench_;
  state::JobIndex index_;
  std::map<std::string, std::string> owners_;
  DefinitionOrders orders_;
};

TEST_F(DefinitionOrdersTest, any_page_is_that_of_a_stable_sort_after_any_edits) {
  for (int round = 0; round < 40; ++round) {
    for (int edit = 0; edit < 5; ++edit) {
      const std::uint64_t number = random_.below(kJobs + 100);
      random_.below(3) == 0 ? remove(number) : save(number);
    }
    state::IndexQuery query;
    query.descending = random_.below(2) == 0;
    query.text = std::vector<std::string>{"", "1", "77"}.at(random_.below(3));
    query.start = random_.below(query.text == "77" ? 30 : kJobs);
    query.end = query.start + random_.below(100);
    check(query);
  }
}

TEST_F(DefinitionOrdersTest, only_edited_jobs_are_read_again_until_the_order_is_lost) {
  EXPECT_EQ(count_reads(), kJobs);
  EXPECT_EQ(count_reads(), 0);
  save(7);
  save(7);
  orders_.release_unused();
  EXPECT_EQ(count_reads(), 1);
  ASSERT_TRUE(state::load_index(bench_.store.reader(), &index_));
  EXPECT_EQ(count_reads(), kJobs) << "a snapshot may have replaced every job";
  orders_.release_unused();
  orders_.release_unused();
  EXPECT_EQ(count_reads(), kJobs);
}

}  // namespace
}  // namespace dkron::api
