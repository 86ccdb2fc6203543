// Short ways to build scenarios in tests.
#pragma once

#include <gtest/gtest.h>

#include <string>

#include "domain/model/jobs/job_json.h"
#include "tools/simulate/simulation.h"

namespace dkron::simulate::testing_support {

inline Instant time_at(const std::string& text) {
  return parse_rfc3339(text).value();
}

// `fields` are further JSON fields of the job.
inline void add_job(Scenario* scenario, const std::string& name, const std::string& schedule,
                    const std::string& fields = "", Duration duration = kDefaultRunDuration) {
  const auto job = model::parse_job(R"({"name":")" + name + R"(","schedule":")" + schedule + "\"" +
                                    (fields.empty() ? "" : ",") + fields + "}");
  ASSERT_TRUE(job) << job.error().message;
  scenario->jobs.push_back({*job, duration, true});
}

}  // namespace dkron::simulate::testing_support
