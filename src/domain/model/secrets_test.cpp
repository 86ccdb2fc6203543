#include "domain/model/secrets.h"

#include <gtest/gtest.h>

#include "domain/model/jobs/job_json.h"
#include "domain/model/wire.h"
#include "types/v1/dkron.pb.h"

namespace dkron::model {
namespace {

Result<Job> job_with_secrets(const std::string& secrets) {
  auto job = parse_job(R"({"name": "a", "schedule": "@manually", "inputs": {"MODE": {}},
                           "executor_config": {"url": "x", "body": ""}, "secrets": )" +
                           secrets + "}",
                       false, nullptr);
  if (!job) return job;
  if (auto valid = validate(*job, TimeZone::utc()); !valid) return fail(valid.error());
  return job;
}

TEST(JobSecrets, survive_json_and_the_wire_and_are_omitted_when_empty) {
  const std::string field = R"({"env":{"PASSWORD":"db/password"},"config":{"body":"api/body"}})";
  const Job job = job_with_secrets(field).value();
  std::string json = to_json(job);
  EXPECT_NE(json.find("\"secrets\":" + field), std::string::npos) << json;
  types::v1::Job message;
  to_wire(job, &message);
  EXPECT_EQ(from_wire(message).secrets, job.secrets);

  const Job plain = job_with_secrets(R"({"env": {}, "config": null})").value();
  json = to_json(plain);
  EXPECT_EQ(json.find("secrets"), std::string::npos);
  message.Clear();
  to_wire(plain, &message);
  EXPECT_FALSE(message.has_secrets());
}

TEST(JobSecrets, mistakes_are_refused_without_quoting_a_value) {
  const std::pair<const char*, const char*> cases[] = {
      {R"(["a"])", "must be an object"},
      {R"({"PASSWORD": "a"})", "unknown field \"PASSWORD\""},
      {R"({"env": ["a"]})", "must be an object"},
      {R"({"env": {"A": null}})", "must have the name of a secret"},
      {R"({"env": {"1A": "a"}})", "is not a variable name"},
      {R"({"env": {"A=B": "a"}})", "is not a variable name"},
      {R"({"env": {"DKRON_FENCE": "a"}})", "is reserved"},
      {R"({"env": {"MODE": "a"}})", "also declared in inputs"},
      {R"({"env": {"A": "hunter2!"}})", "does not name a secret"},
      {R"({"config": {"password": ""}})", "does not name a secret"},
      {R"({"config": {"url": "a"}})", "also set in executor_config"}};
  for (const auto& [field, expected] : cases) {
    const auto job = job_with_secrets(field);
    ASSERT_FALSE(job) << field;
    EXPECT_NE(job.error().message.find(expected), std::string::npos) << job.error().message;
    EXPECT_EQ(job.error().message.find("hunter2"), std::string::npos);
  }
}

}  // namespace
}  // namespace dkron::model
