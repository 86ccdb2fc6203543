#include "tools/jobfile/definitions.h"

#include "lib/base/test_directory.h"
#include "tools/jobfile/test_support.h"

namespace dkron::jobfile {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

Definitions read_path(const Path& path) {
  return read_definitions(std::vector{path.string()}, kTestNow, nullptr);
}

TEST(Definitions, reads_a_directory_tree_in_the_order_of_its_names) {
  const testing_support::TemporaryDirectory directory;
  const Path& root = directory.path();
  ASSERT_TRUE(make_directories(root / "b") && make_directories(root / ".git"));
  for (const auto& [name, text] : std::map<std::string, std::string>{
           {"a.YML", "# comment\nname: one\n---\nkind: calendar\nname: c\ndates: [2035-02-01]\n"},
           {"b/two.json", R"({"$schema": "job.schema.json", "name": "two", "disabled": false})"},
           {"off.ics",
            "BEGIN:VCALENDAR\nBEGIN:VEVENT\nDTSTART:20350301\nEND:VEVENT\nEND:VCALENDAR"},
           {"job.schema.json", "{"},
           {"README.md", "{"},
           {".git/x.json", "{"}})
    ASSERT_TRUE(write_file(root / name, text));
  const Definitions read = read_path(root);
  EXPECT_THAT(read.errors, ElementsAre());
  EXPECT_THAT(read.warnings, ElementsAre());
  ASSERT_EQ(read.jobs.size(), 2U);
  EXPECT_EQ(read.jobs[0].source.to_string(), (root / "a.YML:2").string());
  EXPECT_FALSE(read.jobs[0].sets_disabled);
  EXPECT_TRUE(read.jobs[1].sets_disabled);
  ASSERT_EQ(read.calendars.size(), 2U);
  EXPECT_EQ(read.calendars[1].name, "off");
}

TEST(Definitions, refuses_an_empty_directory_and_a_loop_of_links) {
  const testing_support::TemporaryDirectory directory;
  EXPECT_THAT(read_path(directory.path()).errors, ElementsAre(HasSubstr("has no .yaml")));
  std::filesystem::create_directory_symlink(".", directory.path() / "loop");
  EXPECT_THAT(read_path(directory.path()).errors, ElementsAre(HasSubstr("symbolic links")));
}

TEST(Definitions, names_a_wrong_or_missing_kind_as_the_cause) {
  for (const auto& [fields, error] : std::map<std::string, std::string>{
           {"kind: calender, dates: [2035-02-01]",
            R"(unknown kind "calender"; did you mean "calendar"?)"},
           {"kind: Pools", R"(unknown kind "Pools"; did you mean "pool"?)"},
           {"kind: webhook, url: x", R"(unknown kind "webhook"; did you mean "destination"?)"},
           {"kind: Deployment", "use job, calendar, pool or destination"},
           {"knd: calender", R"(unknown field "knd"; did you mean "kind"?)"},
           {"type: pool", R"(unknown field "type"; did you mean "kind"?)"},
           {"max_running: 1", "add `kind: pool`"},
           {"kind: null, dates: []", "add `kind: calendar`"}}) {
    const Definitions read = parse_definitions("a.yaml", "{name: a, " + fields + "}", kTestNow);
    EXPECT_THAT(read.errors, ElementsAre(HasSubstr(error))) << fields;
    EXPECT_TRUE(read.jobs.empty()) << fields;
  }
}

TEST(Definitions, accepts_any_letter_case_of_kind_and_a_job_with_an_unknown_kind) {
  const Definitions read = parse_definitions("a.yaml",
                                             "- {Kind: Calendar, name: c, dates: [2035-02-01]}\n"
                                             "- {kind: task, name: a, schedule: '@daily'}\n"
                                             "- {name: pool, description: calendar}\n",
                                             kTestNow);
  EXPECT_THAT(read.errors, ElementsAre());
  EXPECT_THAT(read.warnings, ElementsAre(HasSubstr("job a: unknown kind \"task\" is ignored")));
  EXPECT_EQ(read.calendars.size(), 1U);
  EXPECT_EQ(read.jobs.size(), 2U);
}

TEST(Definitions, reports_every_bad_entry_with_its_line) {
  const Definitions read = parse_definitions(
      "a.yaml",
      "- {name: a, retries: many}\n- {kind: calendar, name: c, dates: [soon]}\n- {kind: CronJob}\n"
      "- {name: b, retires: 1}\n- {name: b}\n",
      kTestNow);
  EXPECT_THAT(read.errors, ElementsAre(HasSubstr("a.yaml:1: job a: Job.retries"),
                                       HasSubstr("a.yaml:2: calendar c: \"soon\""),
                                       HasSubstr("--from kubernetes"),
                                       HasSubstr("a.yaml:4: job b: unknown field")));
  EXPECT_THAT(read.warnings, ElementsAre(HasSubstr("is defined again at a.yaml:5")));
}

}  // namespace
}  // namespace dkron::jobfile
