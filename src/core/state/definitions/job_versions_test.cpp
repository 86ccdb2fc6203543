#include "core/state/definitions/job_versions.h"

#include "core/state/check.h"
#include "core/state/control.h"
#include "core/state/test_support.h"

namespace dkron::state {
namespace {

namespace keys = store::keys;
using testing_support::at;
using testing_support::Bench;
using testing_support::job_named;
using testing_support::kStart;

store::JobDefinition written_by(const std::string& who, std::int64_t second,
                                const std::string& owner) {
  store::JobDefinition definition = job_named("a");
  definition.set_owner(owner);
  definition.set_changed_by(who);
  model::set_time(definition.mutable_changed_at(), at(kStart + second));
  return definition;
}

std::vector<JobVersion> versions_of(const Bench& bench, const std::string& name) {
  auto versions = list_versions(bench.store.reader(), name);
  EXPECT_TRUE(versions);
  return std::move(versions).value_or(std::vector<JobVersion>());
}

TEST(JobVersions, tell_what_was_changed_by_whom_the_newest_first) {
  Bench bench;
  bench.set_job(written_by("anna", 1, "x"));
  bench.set_job(written_by("ben", 2, "y"));
  store::ToggleJobCommand toggle;
  toggle.set_name("a");
  toggle.set_wish(store::ToggleJobCommand::DISABLE);
  toggle.set_by("cleo");
  model::set_time(toggle.mutable_now(), at(kStart + 3));
  EXPECT_EQ(bench.apply(Kind::ToggleJob, toggle).code, ErrorCode::Ok);

  const auto versions = versions_of(bench, "a");
  ASSERT_EQ(versions.size(), 3U);
  EXPECT_EQ(versions[0].changed_by, "cleo");
  EXPECT_EQ(versions[0].changed_at, at(kStart + 3));
  EXPECT_TRUE(versions[0].job.disabled);
  EXPECT_EQ(versions[1].changed_by, "ben");
  EXPECT_FALSE(versions[1].job.disabled);
  EXPECT_EQ(versions[2].job.owner, "x");
  EXPECT_EQ(versions[2].changed_at, at(kStart + 1));
  EXPECT_GT(versions[0].job.revision, versions[1].job.revision);
  EXPECT_TRUE(versions_of(bench, "b").empty());
}

TEST(JobVersions, who_sends_the_same_again_has_changed_nothing) {
  Bench bench;
  bench.set_job(written_by("anna", 1, "x"));
  bench.set_job(written_by("tool", 2, "x"));
  const auto versions = versions_of(bench, "a");
  ASSERT_EQ(versions.size(), 1U);
  EXPECT_EQ(versions[0].changed_by, "anna");
  EXPECT_EQ(versions[0].changed_at, at(kStart + 1));
}

TEST(JobVersions, the_oldest_go_when_there_are_too_many_or_they_are_too_large) {
  Bench bench;
  for (std::size_t i = 0; i < kVersions + 5; ++i)
    bench.set_job(written_by("anna", 1, std::to_string(i)));
  EXPECT_EQ(versions_of(bench, "a").size(), kVersions + 1);
  EXPECT_EQ(versions_of(bench, "a").back().job.owner, "4");
  for (std::size_t i = 0; i < 10; ++i)
    bench.set_job(
        written_by("anna", 1, std::string(kVersionsBytes / 4, static_cast<char>('a' + i))));
  EXPECT_EQ(versions_of(bench, "a").size(), 4U);
}

TEST(JobVersions, go_with_the_job_and_belong_to_a_state_that_is_whole) {
  Bench bench;
  bench.set_job(written_by("anna", 1, "x"));
  bench.set_job(written_by("ben", 2, "y"));
  const auto report = check_state(bench.store.reader(), TimeZone::utc());
  ASSERT_TRUE(report);
  EXPECT_TRUE(report->problems.empty());
  EXPECT_EQ(bench.count("h/"), 1U);
  store::DeleteJobCommand removal;
  removal.set_name("a");
  bench.apply(Kind::DeleteJob, removal);
  EXPECT_EQ(bench.count("h/"), 0U);
}

TEST(CallerText, is_short_and_a_text_whatever_was_sent) {
  EXPECT_EQ(caller_text("anna from 10.0.0.1"), "anna from 10.0.0.1");
  EXPECT_EQ(caller_text("\xff"), "\xEF\xBF\xBD");
  std::string long_name(199, 'x');
  EXPECT_EQ(caller_text(long_name + "\xC3\xA4"), long_name);
}

}  // namespace
}  // namespace dkron::state
