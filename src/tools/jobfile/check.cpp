#include "tools/jobfile/check.h"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>

#include "domain/model/calendars/schedule_notices.h"
#include "domain/model/jobs/job_size.h"
#include "domain/model/jobs/job_warnings.h"
#include "extensions/executor/config_warnings.h"
#include "extensions/executor/secret_settings.h"
#include "extensions/executor/shell/shell_notices.h"

namespace dkron::jobfile {

bool is_converted(const model::Job& job) {
  return job.metadata && job.metadata->contains(kConvertedKey) &&
         job.metadata->at(kConvertedKey) == "true";
}

Result<void> check_job(const model::Job& job, const executor::Registry& executors) {
  const auto valid = model::validate(job, TimeZone::utc()).and_then([&] {
    return executor::check_job_settings(executors, job);
  });
  if (!valid) return invalid(with_hint(valid.error().message));
  return model::check_size(job);
}

std::vector<std::string> find_job_warnings(model::Job job, const executor::Registry& executors,
                                           Instant now) {
  if (const auto schedule = model::parse_schedule(job, TimeZone::utc()))
    job.next = model::next_activation(job, *schedule, now);
  executor::Config copy;
  std::vector<std::string> warnings = executor::config_warnings(
      executors, job.executor, executor::config_with_examples(executors, job, &copy));
  for (std::string& warning : model::job_warnings(job, TimeZone::utc(), now))
    warnings.push_back(std::move(warning));
  return warnings;
}

std::vector<std::string> find_job_notices(const model::Job& job, Instant now) {
  std::vector<std::string> notices = model::job_notices(job);
  std::ranges::move(model::find_schedule_notices(job, TimeZone::utc(), now),
                    std::back_inserter(notices));
  std::ranges::move(executor::find_shell_notices(job), std::back_inserter(notices));
  return notices;
}

std::string with_hint(const std::string& error) {
  static constexpr std::pair<std::string_view, std::string_view> kHints[] = {
      {"above maximum (6)", "the day of the week is 0 (Sunday) to 7 (Sunday)"},
      {"empty spec string", "set the field \"schedule\"; @manually means no schedule"},
      {"unknown unit", "a duration takes the units w, d, h, m and s, such as 24h"},
      {"unknown time zone", "use an IANA name, such as Asia/Tokyo"},
      {"Error parsing job timeout value", "executor_config.timeout needs a unit, such as 30s"},
      {"name contains illegal character", "use lowercase letters, digits, _ and -"},
      {"invalid concurrency policy value", "\"queue\" and \"replace\" are also valid"}};
  for (const auto& [recorded, hint] : kHints) {
    if (error.find(recorded) != error.npos) return error + " (hint: " + std::string(hint) + ")";
  }
  return error;
}

}  // namespace dkron::jobfile
