#include "roles/leader/executor_warnings.h"

#include <gmock/gmock.h>

#include "coordination/cluster/test_support.h"
#include "roles/leader/executor_need.h"

namespace dkron::leader {
namespace {

using cluster::testing_support::failed;
using cluster::testing_support::member;
using cluster::testing_support::without_tag;

class MixedNodesTest : public testing::Test {
 protected:
  using Names = std::vector<std::string>;

  MixedNodesTest() {
    const auto none = [] { return std::unique_ptr<executor::Executor>(); };
    executor::Descriptor shell{.name = "shell", .make = none};
    for (const char* name : {"command", "env", "success_codes"})
      shell.settings.push_back({.name = name, .label = "", .description = ""});
    executors_.add(std::move(shell));
    executors_.add({.name = "kafka", .make = none});
    peers_.apply(member("new"));
    peers_.apply(member("old", {{"dkron_cv", std::to_string(state::kOldestLiveVersion)}}));
    peers_.apply(host_);
  }
  void add_dkron4_agent() {
    peers_.apply(without_tag(member("go", {{"kind", "go"}}), cluster::kLedgerTag));
  }
  Names nodes_for(const std::string& executor) {
    job_.executor = executor;
    Names names = peers_.select(job_.tags, system_random(), nullptr, needs::of_run(job_),
                                executor_need(job_, executors_, peers_));
    std::ranges::sort(names);
    return names;
  }
  Names warnings_for(const std::string& executor) {
    job_.executor = executor;
    return executor_warnings(job_, review(), executors_, peers_);
  }
  model::JobReview review() const {
    model::JobReview found;
    review_executor(job_, executors_, &found);
    return found;
  }

  const gossip::Member host_ =
      member("host", {{std::string(cluster::kPluginsTag), "ftp,my-thing"}});
  executor::Registry executors_;
  cluster::PeerTable peers_{system_clock(), "global"};
  model::Job job_;
};

TEST_F(MixedNodesTest, a_run_goes_only_to_a_node_that_has_its_executor) {
  EXPECT_EQ(nodes_for("shell"), (Names{"host", "new", "old"}));
  EXPECT_EQ(nodes_for("my-thing"), Names{"host"});
  EXPECT_EQ(nodes_for("thing"), (Names{"host", "new", "old"})) << "nobody has it";
  peers_.apply(failed(host_));
  EXPECT_THAT(warnings_for("ftp"), testing::ElementsAre(testing::HasSubstr("no live node")));
  EXPECT_EQ(nodes_for("ftp"), Names{});
  EXPECT_THAT(peers_.explain_no_match({}, executor_need(job_, executors_, peers_)),
              testing::HasSubstr("new, old: each has no executor plugin \"ftp\""));
}

TEST_F(MixedNodesTest, a_dkron4_agent_may_have_any_executor) {
  EXPECT_EQ(warnings_for("ftp"), Names{});
  EXPECT_THAT(warnings_for("thing"), testing::ElementsAre(testing::HasSubstr("will fail")));
  add_dkron4_agent();
  EXPECT_EQ(nodes_for("kafka"), (Names{"go", "host", "new", "old"}));
  EXPECT_EQ(nodes_for("thing"), Names{"go"});
  EXPECT_EQ(warnings_for("thing"), Names{});
  job_.tags = model::StringMap{{"kind", "other"}};
  EXPECT_THAT(warnings_for("thing"), testing::ElementsAre(testing::HasSubstr("will fail")));
}

TEST_F(MixedNodesTest, the_obstacle_to_a_run_follows_from_the_executor_and_the_nodes) {
  const auto obstacle_for = [this](const std::string& executor) {
    job_.executor = executor;
    return find_run_obstacle(job_, review(), executors_, peers_).value_or("");
  };
  job_.executor_config = model::StringMap{{"will fail", "x"}};
  EXPECT_EQ(obstacle_for("shell"), "") << "a warning that quotes these words is no obstacle";
  EXPECT_EQ(obstacle_for("ftp"), "");
  EXPECT_EQ(Names{obstacle_for("thing")}, warnings_for("thing"));
  peers_.apply(member("small", {{"size", "s"}, {std::string(cluster::kExecutorsTag), "kafka"}}));
  job_.tags = model::StringMap{{"size", "s"}};
  EXPECT_EQ(Names{obstacle_for("ftp")}, warnings_for("ftp"));
  EXPECT_THAT(obstacle_for("shell"), testing::HasSubstr("small does not allow the executor"));
  EXPECT_EQ(obstacle_for("kafka"), "");
}

TEST_F(MixedNodesTest, warns_of_what_a_matching_dkron4_agent_lacks_and_avoids_it) {
  job_.executor_config = {{"command", "x"}, {"env", "{}"}, {"success_codes", "0,3"}};
  job_.concurrency = "replace";
  EXPECT_EQ(warnings_for("shell"), Names{});
  add_dkron4_agent();
  EXPECT_EQ(warnings_for("shell"),
            Names{"the job can run on \"go\", a Dkron 4 agent, which does not support "
                  "concurrency replace"});
  job_.tags = model::StringMap{{"role", "dkron:3"}};
  EXPECT_EQ(nodes_for("shell"), (Names{"host", "new", "old"}));
  job_.tags = model::StringMap{{"kind", "go:1"}};
  EXPECT_EQ(nodes_for("shell"), Names{"go"});
  (*job_.executor_config)["env"] = R"({"A": "1,2"})";
  EXPECT_EQ(nodes_for("shell"), Names{});
  EXPECT_EQ(
      warnings_for("shell"),
      Names{"runs that depend on a comma in a value of env do not go to \"go\", a Dkron 4 agent"});
  job_.tags = model::StringMap{{"kind", "other"}};
  EXPECT_EQ(warnings_for("shell"), Names{});
}

}  // namespace
}  // namespace dkron::leader
