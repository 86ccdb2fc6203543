// Filtered lists of the job index, compared with a naive filter over the definitions.
#include "core/state/index/filter_sets.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "core/state/index/job_index.h"
#include "lib/base/random.h"
#include "lib/base/test_seed.h"

namespace dkron::state {
namespace {

store::JobDefinition filterable_job(std::uint64_t uid, const std::string& name) {
  store::JobDefinition job;
  job.set_uid(uid);
  job.set_name(name);
  return job;
}

JobChanged saved_change(const store::JobDefinition& job, std::uint64_t version) {
  JobChanged change{{}, true, terms_of(job)};
  summarize_definition(job, &change.summary);
  change.summary.version = version;
  return change;
}

IndexQuery query_for_term(TermKind kind, const std::string& key, const std::string& value) {
  IndexQuery query;
  query.conditions.terms = {make_term(kind, key, value)};
  return query;
}

// Applies random changes to an index and to plain copies of the jobs.
class FilterSetsModel : public ::testing::Test {
 protected:
  struct Job {
    store::JobDefinition definition;
    JobSummary summary;
  };
  struct Filter {
    TermKind kind;
    std::string key, value;
  };

  std::string random_value() {
    const std::string too_long(kMaxTermBytes + 1, 'x');
    const std::vector<std::string> values = {"", "a", "b", "a:1", "a:x", too_long, too_long + ":1"};
    return values[random_.below(values.size())];
  }
  std::string random_key() { return random_.below(2) == 0 ? "k" : "ka"; }

  store::JobDefinition random_definition(std::uint64_t uid, const std::string& name) {
    store::JobDefinition job = filterable_job(uid, name);
    auto& metadata = *job.mutable_metadata()->mutable_entries();
    metadata[random_key()] = random_value();
    const std::size_t extra_keys = random_.below(20) == 0 ? kMaxTermsPerJob : 0;
    for (std::size_t i = 0; i < extra_keys; ++i) metadata[std::to_string(i)] = "a";
    (*job.mutable_tags()->mutable_entries())[random_key()] = random_value();
    job.set_owner(random_value());
    job.set_executor(random_value());
    for (auto i = random_.below(3); i > 0; --i) job.add_parents(random_value());
    job.set_disabled(random_.below(3) == 0);
    return job;
  }

  void change_a_job() {
    const std::string name = std::to_string(10 + random_.below(60));
    const bool exists = jobs_.contains(name);
    const std::uint64_t version = log_.size() + 1;
    const auto action = exists ? random_.below(4) : 0;
    Job& job = jobs_[name];
    if (action == 0) {
      job.definition = random_definition(exists ? job.summary.uid : version, name);
      JobChanged change = saved_change(job.definition, version);
      change.summary.status = job.summary.status;
      job.summary = change.summary;
      log_.emplace_back(change);
    } else if (action == 1) {
      log_.emplace_back(JobDeleted{job.summary.uid, name});
      jobs_.erase(name);
    } else {
      job.summary.version = version;
      job.summary.status = static_cast<Status>(random_.below(4));
      log_.emplace_back(JobChanged{job.summary, false});
    }
    replay_from(log_.size() - 1);
  }

  void replay_from(std::size_t first) {
    for (std::size_t i = first; i < log_.size(); ++i)
      std::visit([this](const auto& change) { index_.apply(change); }, log_[i]);
  }

  static bool matches(const store::JobDefinition& job, const Filter& filter) {
    if (filter.kind == TermKind::Owner) return job.owner() == filter.value;
    if (filter.kind == TermKind::Executor) return job.executor() == filter.value;
    if (filter.kind == TermKind::Parent) return std::ranges::count(job.parents(), filter.value) > 0;
    const bool is_tag = filter.kind == TermKind::Tag;
    const auto& map = (is_tag ? job.tags() : job.metadata()).entries();
    if (!map.contains(filter.key)) return false;
    return map.at(filter.key) == filter.value ||
           (is_tag && map.at(filter.key) == filter.value + ":1");
  }

  IndexQuery random_query(std::vector<Filter>* filters) {
    IndexQuery query;
    for (auto i = random_.below(3); i > 0; --i) {
      const auto kind = static_cast<TermKind>(random_.below(5));
      const bool is_map = kind == TermKind::Metadata || kind == TermKind::Tag;
      const Filter filter{kind, is_map ? random_key() : "", random_value()};
      if (!is_map && filter.value.empty()) continue;
      filters->push_back(filter);
      query.conditions.terms.push_back(make_term(kind, filter.key, filter.value));
    }
    if (random_.below(3) == 0) query.conditions.status = static_cast<Status>(random_.below(4));
    if (random_.below(3) == 0) query.conditions.disabled = random_.below(2) == 0;
    if (random_.below(3) == 0) query.ranges = {{"2", "3"}, {"4", "6"}};
    if (random_.below(4) == 0) query.sort = SortField::Disabled;
    if (random_.below(4) == 0) query.text = "5";
    if (random_.below(2) == 0) query.start = random_.below(8);
    if (random_.below(2) == 0) query.end = random_.below(20);
    query.descending = random_.below(2) == 0;
    return query;
  }

  void check_a_query() {
    std::vector<Filter> filters;
    IndexQuery query = random_query(&filters);
    const auto matches_all = [&](const std::string& name) {
      return std::ranges::all_of(filters, [&](const Filter& filter) {
        return matches(jobs_.at(name).definition, filter);
      });
    };
    std::vector<std::string> expected;
    for (const auto& [name, job] : jobs_) {
      const JobSummary& summary = job.summary;
      if (matches_all(name) && query.conditions.status.value_or(summary.status) == summary.status &&
          query.conditions.disabled.value_or(summary.disabled) == summary.disabled &&
          (!query.ranges || name.find_first_of("245") == 0) && name.find(query.text) != name.npos)
        expected.push_back(name);
    }
    if (query.sort == SortField::Disabled)
      std::ranges::stable_sort(expected, {}, [&](auto& n) { return jobs_.at(n).summary.disabled; });
    if (query.descending) std::ranges::reverse(expected);

    for (const JobRef& job : index_.undecided(query)) {
      if (matches_all(job.name)) query.confirmed.push_back(job);
    }
    const IndexPage page = index_.list(query);
    ASSERT_EQ(page.total, expected.size());
    std::vector<std::string> listed, expected_page;
    listed.reserve(page.jobs.size());
    for (const JobRef& job : page.jobs) listed.push_back(job.name);
    for (std::size_t i = query.start; i < std::min(query.end, page.total); ++i)
      expected_page.push_back(expected[i]);
    ASSERT_EQ(listed, expected_page);
  }

  SeededRandom random_{test_seed()};
  JobIndex index_;
  std::map<std::string, Job> jobs_;
  std::vector<std::variant<JobChanged, JobDeleted>> log_;
};

TEST_F(FilterSetsModel, lists_match_a_naive_filter_through_changes_and_replays) {
  for (int step = 0; step < 1500 && !HasFailure(); ++step) {
    change_a_job();
    if (random_.below(50) == 0) replay_from(random_.below(log_.size()));
    check_a_query();
  }
}

TEST(FilterSets, unique_values_share_buckets_without_affecting_common_values) {
  constexpr std::uint64_t kJobs = 10'000;
  JobIndex index;
  const auto save = [&index](std::uint64_t uid, std::uint64_t id) {
    store::JobDefinition job = filterable_job(uid, std::to_string(100'000 + uid));
    (*job.mutable_metadata()->mutable_entries())["id"] = std::to_string(id);
    job.set_owner("ops");
    index.apply(saved_change(job, uid));
  };
  for (std::uint64_t uid = 1; uid <= kJobs; ++uid) save(uid, uid);

  IndexQuery common = query_for_term(TermKind::Owner, "", "ops");
  EXPECT_TRUE(index.undecided(common).empty());
  const IndexPage page = index.list(common);
  ASSERT_EQ(page.jobs.size(), kJobs);
  EXPECT_EQ(page.jobs.back().uid, kJobs);
  common.conditions.disabled = false;
  EXPECT_EQ(index.list(common).total, kJobs);

  // Room for another exact set must not split the jobs of a value that is already in a bucket.
  index.apply(JobDeleted{1, ""});
  save(kJobs + 1, kJobs);
  const IndexQuery unique = query_for_term(TermKind::Metadata, "id", std::to_string(kJobs));
  EXPECT_EQ(index.list(unique).total, 0U);
  const std::vector<JobRef> candidates = index.undecided(unique);
  EXPECT_LT(candidates.size(), 20U);
  EXPECT_EQ(std::ranges::count_if(candidates, [](auto& job) { return job.uid >= kJobs; }), 2);
}

TEST(FilterSets, an_older_definition_does_not_replace_the_terms) {
  JobIndex index;
  store::JobDefinition job = filterable_job(1, "a");
  job.set_owner("new");
  index.apply(saved_change(job, 2));
  job.set_owner("old");
  index.apply(saved_change(job, 1));
  EXPECT_EQ(index.list(query_for_term(TermKind::Owner, "", "new")).total, 1U);
  EXPECT_EQ(index.list(query_for_term(TermKind::Owner, "", "old")).total, 0U);
}

}  // namespace
}  // namespace dkron::state
