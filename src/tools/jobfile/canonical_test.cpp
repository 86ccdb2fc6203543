#include "tools/jobfile/canonical.h"

#include <random>

#include "domain/model/jobs/job_json.h"
#include "tools/jobfile/test_support.h"
#include "tools/jobfile/tree.h"

namespace dkron::jobfile {
namespace {

TEST(Canonical, leaves_out_results_and_defaults) {
  const auto job = model::parse_job(
      R"({"name": "a", "schedule": "@daily", "success_count": 3, "status": "success", "retries": 0,
          "concurrency": "allow", "max_run_time": "3600s", "executor": "shell", "owner": "0",
          "executor_config": {"command": "a && b\nc\n", "shell": "true"}})",
      true);
  EXPECT_EQ(to_yaml(canonical_job(job.value())), R"(name: a
schedule: "@daily"
executor: shell
executor_config:
  command: |
    a && b
    c
  shell: "true"
owner: "0"
max_run_time: 1h
)");
}

TEST(Canonical, any_text_survives_a_job_file) {
  const std::vector<std::string> pieces{
      "a",    " ",    "\n",           "\t",          "\r", ": ", " #", "- ",   "---",
      "\"",   "'",    "\\",           "<<",          "|",  "{",  "~",  "null", "1",
      "\x1b", "\x7f", "\xe2\x80\xa8", "\xc2\x85",    "é",  "😀", "&x", "*x",   "%",
      "no",   "/",    "\xc2\xa0",     "\xef\xbb\xbf"};
  std::mt19937 random(29);
  const auto text = [&] {
    std::string out;
    for (auto count = random() % 5; count > 0; --count) out += pieces[random() % pieces.size()];
    return out;
  };
  for (int round = 0; round < 100; ++round) {
    model::Job job;
    job.name = "a";
    job.metadata.emplace()[std::string(1100, 'k')] = text();
    for (int i = 0; i < 20; ++i) (*job.metadata)[text()] = text();
    for (const bool as_json : {false, true}) {
      const std::string file = write_job_file({{canonical_job(job)}}, as_json);
      const Definitions read = parse_valid(file);
      ASSERT_EQ(read.jobs.size(), 1U) << file;
      ASSERT_EQ(read.jobs[0].job.metadata, job.metadata) << file;
    }
  }
}

TEST(Canonical, the_schema_has_only_fields_that_a_job_has) {
  const auto schema = codec::read_documents(codec::Format::Json, job_file_schema());
  const codec::Node* fields = find_field(
      find_field(find_field(schema.value().roots.data(), "definitions"), "job"), "properties");
  ASSERT_NE(fields, nullptr);
  for (const codec::Node& field : fields->children) {
    const std::string value = field.key == "kind" ? "job" : "null";
    EXPECT_THAT(parse_valid("\"" + field.key + "\": " + value).warnings, testing::IsEmpty());
  }
}

}  // namespace
}  // namespace dkron::jobfile
