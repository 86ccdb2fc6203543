#include "tools/migrate/check.h"

#include <gmock/gmock.h>

#include "tools/migrate/source_address.h"

namespace dkron::migrate {
namespace {

TEST(SourceAddress, drops_what_a_browser_adds) {
  for (const char* rest : {"", "/", "/ui", "/ui/#/jobs/a/show?filter=%7B%7D,x", "/v1",
                           "/v1/jobs/ui", "/v1/jobs?pretty", "/#/ui/"}) {
    EXPECT_EQ(api_address_of(std::string("http://old:8080") + rest), "http://old:8080");
    EXPECT_EQ(api_address_of(std::string("https://u:p@ui/cron") + rest), "https://u:p@ui/cron");
  }
  EXPECT_EQ(api_address_of("http://ui/"), "http://ui");
}

TEST(SourceAddress, the_leader_has_the_same_port_and_path) {
  EXPECT_EQ(guess_leader_url("http://u:p@old:81/x", R"({"Addr":"10.0.0.2"})"),
            "http://u:p@10.0.0.2:81/x");
  EXPECT_EQ(guess_leader_url("http://[::1]:81", R"({"Addr":"fd00::2"})"), "http://[fd00::2]:81");
  EXPECT_EQ(guess_leader_url("http://old", R"({"Addr":"a/b"})"), std::nullopt);
  EXPECT_EQ(guess_leader_url("http://old", "null"), std::nullopt);
}

TEST(JobTrees, puts_parents_first_and_names_jobs_without_a_root) {
  const auto list = read_job_list(R"([{"name":"c","parent_job":"b"},{"name":"b","parent_job":"a"},
      {"name":"a"},{"name":"x","parent_job":"y"},{"name":"y","parent_job":"x"},
      {"name":"bad","retries":-1}])",
                                  "jobs");
  const Forest forest = arrange_trees(list.value());
  ASSERT_EQ(forest.trees.size(), 1U);
  EXPECT_EQ(forest.trees[0].at(2).name, "c");
  EXPECT_EQ(forest.problems.size(), 3U);
}

TEST(JobTrees, reads_jobs_as_dkron4_runs_them) {
  const JobList list = read_job_list(R"([
      {"name":"a","dependent_jobs":["manual","timed","a b\",\"shell\":\"true"]},
      {"name":"manual","schedule":"@manually"},{"name":"timed","schedule":"@daily"},
      {"name":"old","expires_at":"0001-01-01T00:00:00Z"},{"name":"new","expires_at":null},
      {"name":"piped","executor_config":{"command":"a | gzip"},"tags":{"":""},
       "parent_job":"p\",\"shell\":\"true\"},\"last_success\":{},"},
      {"name":"unlisted","parent_job":"a"}])",
                                     "jobs")
                           .value();
  EXPECT_THAT(list.changed, testing::ElementsAre("manual", "old", "piped"));
  EXPECT_EQ(list.jobs[1].parent_job, "a");
  EXPECT_THAT(list.notes.at("timed"), testing::ElementsAre(testing::HasSubstr("also runs it")));
  EXPECT_THAT(list.notes.at("unlisted"), testing::ElementsAre(testing::HasSubstr("not list it")));
  EXPECT_EQ(list.jobs[3].expires_at, Instant::from_unix(1));
  EXPECT_THAT(*list.jobs[5].tags, testing::IsEmpty());
  EXPECT_THAT(arrange_trees(list).problems, testing::IsEmpty());
}

TEST(Check, only_a_job_that_runs_on_the_source_holds_its_tree_back) {
  Tree tree(2);
  tree[0].name = tree[1].parent_job = "a";
  const std::vector<Finding> findings{{"a", true}, {"b", false}};
  EXPECT_FALSE(may_move(tree, findings));
  tree[0].disabled = true;
  EXPECT_TRUE(may_move(tree, findings));
}

TEST(Check, names_the_schedules_that_change) {
  const auto notes_of = [](const std::string& schedule) {
    model::Job job;
    job.name = "a";
    job.schedule = schedule;
    job.timezone = "UTC";
    job.next = Instant::from_unix(0);
    return differences(job, Instant::from_unix(4000));
  };
  using testing::ElementsAre;
  EXPECT_THAT(notes_of("0 0 3 * * *"), ElementsAre());
  EXPECT_THAT(notes_of("@daily"), ElementsAre(testing::HasSubstr("ignores the time zone")));
  EXPECT_THAT(notes_of("0 ~/15 * * * *"), ElementsAre(testing::HasSubstr("more often")));
  EXPECT_THAT(notes_of("@every 1h"), ElementsAre(testing::EndsWith("1970-01-01T02:00:00Z")));
}

TEST(Differences, name_what_a_container_job_needs_from_its_nodes) {
  model::Job job;
  job.executor = "docker";
  job.executor_config = model::StringMap{{"privileged", "true"}};
  EXPECT_THAT(differences(job, Instant()),
              testing::ElementsAre(testing::HasSubstr("container engine"),
                                   testing::HasSubstr("docker-allow-privileged")));
}

}  // namespace
}  // namespace dkron::migrate
