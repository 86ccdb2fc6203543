#include "core/runner/engine/defaults_adopter.h"

#include "core/runner/leader_fixture.h"

namespace dkron::runner {
namespace {

class DefaultsAdopterTest : public testing_support::LeaderFixture {
 protected:
  void SetUp() override {
    services_.describe_dropped = [](const model::Job& job) { return job.description; };
    raise_to(state::kOldestLiveVersion);
  }
  void raise_to(state::ClusterVersion version) {
    store::SetClusterVersionCommand command;
    command.set_version(version);
    bench_.apply(state::Kind::SetClusterVersion, command);
    publish();
  }
  void lead() {
    adopter_.emplace(services_);
    settle();
  }

  Services services_ = leader_.services();
  std::optional<DefaultsAdopter> adopter_;
};

TEST_F(DefaultsAdopterTest, writes_what_keeps_the_meaning_once_the_version_has_risen) {
  store::JobDefinition job = testing_support::job_named("a");
  job.set_schedule("0 30 2 * * *");
  job.set_description("dropped");
  job.set_executor("shell");
  auto& config = *job.mutable_executor_config()->mutable_entries();
  config["command"] = "a | b";
  config["shell"] = "true";
  bench_.set_job(job);
  publish();
  lead();
  const store::JobDefinition before = bench_.definition("a");
  EXPECT_FALSE(before.has_version12_defaults());

  raise_to(state::kSafeDefaultsVersion);
  adopter_->on_change(state::ClusterVersionRaised{state::kSafeDefaultsVersion});
  settle();
  const store::JobDefinition after = bench_.definition("a");
  EXPECT_TRUE(after.has_version12_defaults());
  EXPECT_EQ(after.nodes(), "all");
  EXPECT_EQ(after.executor_config().entries().at("pipefail"), "false");
  EXPECT_EQ(after.cluster_timezone(), "UTC");
  EXPECT_EQ(after.dropped_setting(), "dropped");
  EXPECT_EQ(Duration(after.default_window_ns()), hours(12));
  EXPECT_EQ(after.schedule_revision(), before.schedule_revision());
}

TEST_F(DefaultsAdopterTest, a_new_leader_finishes_it_and_leaves_a_newer_edit_alone) {
  for (std::size_t i = 0; i <= DefaultsAdopter::kJobsPerEntry; ++i)
    bench_.set_job(testing_support::job_named("j" + std::to_string(i)));
  raise_to(state::kSafeDefaultsVersion);
  ASSERT_TRUE(state::load_index(bench_.store.reader(), &leader_.index));
  adopter_.emplace(services_);
  leader_.work();
  store::JobDefinition edited = testing_support::job_named("j7");
  edited.set_has_version12_defaults(true);
  edited.set_nodes("2");
  bench_.set_job(edited);
  bench_.try_apply(leader_.proposals.at(0).commands).value();
  leader_.proposals.clear();
  publish();
  lead();
  for (std::size_t i = 0; i <= DefaultsAdopter::kJobsPerEntry; ++i)
    EXPECT_EQ(bench_.definition("j" + std::to_string(i)).nodes(), i == 7 ? "2" : "all");
}

}  // namespace
}  // namespace dkron::runner
