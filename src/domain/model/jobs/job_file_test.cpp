#include "domain/model/jobs/job_file.h"

#include <gtest/gtest.h>

namespace dkron::model {
namespace {

// Each job as "line:JSON ".
std::string jobs_in_file(std::string_view bytes, std::string_view name = "") {
  const auto file = JobFile::open(bytes, name, 1024);
  if (!file) return file.error().message;
  std::string shown;
  const auto read = file->for_each([&shown](const codec::JsonValue& job, TextPosition position) {
    shown += std::to_string(position.line) + ":" + std::string(job.raw()) + " ";
    return Result<void>();
  });
  return read ? shown : read.error().message;
}

TEST(JobFile, reads_any_sequence_of_jobs_and_lists) {
  EXPECT_EQ(jobs_in_file("\xef\xbb\xbf[{},\n{\"a\":1.10}]\n{} null []"),
            "1:{} 2:{\"a\":1.10} 3:{} ");
  EXPECT_EQ(jobs_in_file(std::string_view("\xff\xfe[\0{\0}\0]\0", 10)), "1:{} ");
  EXPECT_EQ(jobs_in_file("name: a\n---\n- name: b\n- name: c\n"),
            R"(1:{"name":"a"} 3:{"name":"b"} 4:{"name":"c"} )");
  EXPECT_EQ(jobs_in_file("[{name: a}]", "jobs.YML"), R"(1:{"name":"a"} )");
}

TEST(JobFile, yaml_scalars_take_the_type_of_their_field) {
  EXPECT_EQ(jobs_in_file("name: 007\nretries: 3\ndisabled: yes\nretry: {factor: 1.5}\n"
                         "x-a: &a {shell: true, retries: 1.10, x-b: no}\nexecutor_config: *a\n"),
            R"(1:{"name":"007","retries":3,"disabled":true,"retry":{"factor":1.5},)"
            R"("executor_config":{"shell":"true","retries":"1.10","x-b":"no"}} )");
}

TEST(JobFile, reads_json_in_a_yaml_file_as_json) {
  EXPECT_EQ(jobs_in_file(R"({"owner": "\ud83d\ude00"})", "j.yaml"),
            R"(1:{"owner": "\ud83d\ude00"} )");
}

TEST(JobFile, a_request_body_in_yaml_keeps_its_types) {
  EXPECT_EQ(jobs_in_file("executor_config: {env: {A: 1}, body: {a: [1, '1', true, no]}}"),
            R"(1:{"executor_config":{"env":{"A":"1"},"body":{"a":[1,"1",true,"no"]}}} )");
}

TEST(JobFile, reports_what_it_cannot_read) {
  EXPECT_EQ(jobs_in_file(" \n"), "the file is empty");
  EXPECT_EQ(jobs_in_file("[]\nx"), "line 2, column 1: unexpected 'x'; expected a JSON value");
  EXPECT_EQ(jobs_in_file("name: a\n---\nx"), "line 3, column 1: expected a job or a list of jobs");
  EXPECT_EQ(jobs_in_file("name: 'a\nowner: b\n"),
            "line 1, column 7: the closing quote of this string is missing");
  EXPECT_EQ(jobs_in_file(std::string(1025, 'a')),
            "the file is not JSON, and YAML is limited to 1 KiB here");
}

}  // namespace
}  // namespace dkron::model
