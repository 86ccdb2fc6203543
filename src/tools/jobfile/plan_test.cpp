#include "tools/jobfile/plan.h"

#include "tools/jobfile/canonical.h"
#include "tools/jobfile/diff.h"
#include "tools/jobfile/test_support.h"

namespace dkron::jobfile {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class FileCluster final : public ClusterView {
 public:
  explicit FileCluster(std::string_view text) {
    const Definitions stored = parse_valid(text);
    for (const auto& calendar : stored.calendars) calendars[calendar.name] = {calendar.calendar};
    for (const auto& definition : stored.jobs) {
      jobs[definition.job.name] = {definition.job};
      for (const std::string& parent : definition.job.all_parents())
        jobs[parent].value->dependent_jobs.push_back(definition.job.name);
    }
  }
  Result<Stored<model::Job>> find_job(const std::string& name) override { return jobs[name]; }
  Result<Stored<model::Calendar>> find_calendar(const std::string& name) override {
    return calendars[name];
  }
  Result<std::vector<model::Job>> list_set(const std::string& set) override {
    std::vector<model::Job> members;
    for (const auto& [name, job] : jobs) {
      if (job.value && set_of(*job.value) == set) members.push_back(*job.value);
    }
    return members;
  }
  bool fills_in_owner() override { return has_token; }

  Plan plan(std::string_view files, const std::string& set = "", bool prune = false) {
    return make_plan(parse_valid(files), {set, prune, kTestNow, allow_empty}, executors, *this)
        .value();
  }
  std::string diff(std::string_view files, const std::string& set = "", bool prune = false) {
    const Plan made = plan(files, set, prune);
    EXPECT_THAT(made.errors, ElementsAre());
    return describe_plan(made, {executors, TimeZone::utc(), kTestNow});
  }

  bool has_token = false;
  bool allow_empty = true;
  executor::Registry executors;
  std::map<std::string, Stored<model::Job>> jobs;
  std::map<std::string, Stored<model::Calendar>> calendars;
};

TEST(Plan, shows_changed_fields_and_how_the_runs_move) {
  FileCluster cluster("{name: a, schedule: '0 0 2 * * *', tags: {x: y}}");
  EXPECT_EQ(cluster.diff("{name: a, schedule: '0 0 3 * * *', timezone: Asia/Tokyo}"),
            R"(~ update job a (a.yaml)
  ~ schedule: "0 0 2 * * *" -> "0 0 3 * * *"
  + timezone: "Asia/Tokyo"
  - tags.x: "y"
  next runs before: 2035-01-02T02:00:00Z  2035-01-03T02:00:00Z  2035-01-04T02:00:00Z
  next runs after:  2035-01-02T03:00:00+09:00  2035-01-03T03:00:00+09:00  2035-01-04T03:00:00+09:00
)");
}

TEST(Plan, an_interval_keeps_its_phase_and_ends_when_the_job_expires) {
  FileCluster cluster("{name: a, schedule: '@every 1h'}");
  cluster.jobs["a"].value->next = kTestNow + minutes(7);
  EXPECT_THAT(cluster.diff("{name: a, schedule: '@every 1h', expires_at: '2035-01-01T13:00:00Z'}"),
              HasSubstr("after:  2035-01-01T12:07:00Z\n"));
}

TEST(Plan, a_changed_calendar_moves_the_runs_of_an_unchanged_job) {
  const std::string job = "- {name: a, schedule: '@daily', not_on: [c]}\n";
  FileCluster cluster(job + "- {kind: calendar, name: c, dates: [2035-01-02]}");
  EXPECT_EQ(cluster.diff(job + "- {kind: calendar, name: c, dates: [2035-01-03]}"),
            R"(~ update calendar c (a.yaml)
  + dates: 2035-01-03
  - dates: 2035-01-02
~ reschedule job a (a.yaml)
  next runs before: 2035-01-03T00:00:00Z  2035-01-04T00:00:00Z  2035-01-05T00:00:00Z
  next runs after:  2035-01-02T00:00:00Z  2035-01-04T00:00:00Z  2035-01-05T00:00:00Z
)");
}

TEST(Plan, refuses_more_jobs_than_a_calendar_can_have) {
  FileCluster cluster("{kind: calendar, name: c, dates: [2035-01-02]}");
  std::string jobs;
  for (int number = 0; number <= 10'000; ++number)
    jobs += "- {name: j" + std::to_string(number) + ", schedule: '@daily', not_on: [c]}\n";
  EXPECT_THAT(cluster.plan(jobs).errors, ElementsAre(HasSubstr("more than 10000 jobs")));
}

TEST(Plan, omitted_fields_are_reset_unless_the_server_has_written_them) {
  FileCluster cluster(
      "{name: a, schedule: '@daily', disabled: true, owner: o, jitter: 60s,"
      " metadata: {dkron_set: s}}");
  const std::string job = "name: a\nschedule: '@daily'\njitter: 1m\n";
  cluster.jobs["a"].value->disabled_by_file = true;
  EXPECT_THAT(cluster.diff(job), HasSubstr("  - disabled: true\n  - owner: \"o\"\n"));
  cluster.has_token = true;
  cluster.jobs["a"].value->disabled_by_file = false;
  cluster.jobs["a"].value->disabled_reason = "a run failed";
  EXPECT_EQ(cluster.diff(job), "");
  EXPECT_TRUE(cluster.plan(job).jobs.at(0).stays_disabled);
  EXPECT_THAT(cluster.diff(job + "disabled: false\nowner: ''"),
              HasSubstr("  - disabled: true\n  - owner: \"o\"\n"));
  EXPECT_THAT(cluster.plan(job, "t").errors, ElementsAre(HasSubstr("belongs to the set s")));
  EXPECT_THAT(cluster.diff(job + "metadata: {dkron_set: t}", "t"), HasSubstr("\"s\" -> \"t\""));
}

TEST(Plan, hides_credentials) {
  const std::string text = FileCluster("[]").diff(
      "{name: a, schedule: '@manually', metadata: {notify_webhook: 'https://h/hush'},"
      " executor_config: {saslPassword: hush, url: 'amqp://u:hush@h', topic: shown,"
      " headers: ['Authorization: hush']}, processors: {slack: {url: 'https://h/hush'}}}");
  EXPECT_THAT(text, testing::AllOf(HasSubstr("shown"), testing::Not(HasSubstr("hush"))));
}

TEST(Plan, finds_what_the_server_would_refuse) {
  FileCluster cluster(
      "[{name: p, schedule: '@daily'}, {name: q, parent_job: p},"
      " {name: r, schedule: '@daily'}]");
  EXPECT_THAT(cluster
                  .plan("- {name: a, schedule: never}\n- {name: b, parent_job: gone}\n"
                        "- {name: c, schedule: '@daily', only_on: [gone]}\n"
                        "- {name: p, parent_job: q}\n- {name: d, parents: [c, r]}\n")
                  .errors,
              testing::UnorderedElementsAre(HasSubstr(":1: job a: can't parse"),
                                            HasSubstr(":2: job b: its parent gone"),
                                            HasSubstr(":3: job c: calendar gone"),
                                            HasSubstr(":4: job p: its ancestors form a cycle"),
                                            HasSubstr(":5: job d: its parents have no common")));
}

TEST(Plan, files_without_a_job_prune_nothing_by_default) {
  FileCluster cluster("{name: a, schedule: '@daily', metadata: {dkron_set: s}}");
  cluster.allow_empty = false;
  for (const char* files :
       {"[]", "---\n", "# a\n", "null", "{kind: calendar, name: c, dates: []}"}) {
    const Plan plan = cluster.plan(files, "s", true);
    EXPECT_THAT(plan.errors, ElementsAre(HasSubstr("--allow-empty"))) << files;
    EXPECT_EQ(plan.count(Action::Delete), 0U) << files;
  }
}

TEST(Plan, a_new_job_does_not_join_a_set_through_its_metadata) {
  const std::string rest = ", schedule: '@daily', metadata: {dkron_set: s}}";
  FileCluster cluster("{name: a" + rest);
  EXPECT_EQ(set_of(*cluster.plan("{name: copy" + rest).jobs.at(0).after), "");
  EXPECT_EQ(set_of(*cluster.plan("{name: copy" + rest, "s").jobs.at(0).after), "s");
  EXPECT_EQ(set_of(*cluster.plan("{name: a" + rest).jobs.at(0).after), "s");
}

TEST(Plan, warns_when_an_update_may_remove_the_mark_of_a_confined_job) {
  FileCluster cluster("{name: a, schedule: '@daily'}");
  cluster.jobs["a"].value->is_confined = true;
  EXPECT_THAT(cluster.plan("{name: a, schedule: '@daily'}").file_warnings, ElementsAre());
  EXPECT_THAT(cluster.plan("{name: a, schedule: '@hourly'}").file_warnings,
              ElementsAre(HasSubstr("job a: a confined token saved it")));
}

TEST(Plan, an_empty_set_name_leaves_the_set_and_is_not_stored) {
  FileCluster cluster("{name: a, schedule: '@daily', metadata: {dkron_set: s}}");
  const std::string job = "{name: a, schedule: '@daily', metadata: {dkron_set: ''}}";
  cluster.jobs["a"].value = cluster.plan(job).jobs.at(0).after;
  EXPECT_FALSE(cluster.jobs["a"].value->metadata.value().contains(kSetKey));
  EXPECT_EQ(cluster.diff(job), "");
}

TEST(Plan, prunes_only_its_set_and_children_first) {
  const std::string stored =
      "- {name: a, schedule: '@daily', metadata: {dkron_set: s}}\n"
      "- {name: b, parent_job: a, metadata: {dkron_set: s}}\n"
      "- {name: c, schedule: '@daily', metadata: {dkron_set: t}}\n";
  EXPECT_EQ(FileCluster(stored).diff("[]", "s", true), "- delete job b\n- delete job a\n");
  EXPECT_THAT(FileCluster(stored).plan("{name: b, parent_job: a}", "s", true).errors,
              ElementsAre(HasSubstr("its parent a would be pruned")));
  EXPECT_THAT(FileCluster(stored + "- {name: d, parent_job: b}").plan("[]", "s", true).errors,
              ElementsAre(HasSubstr("job d depends on it")));
}

}  // namespace
}  // namespace dkron::jobfile
