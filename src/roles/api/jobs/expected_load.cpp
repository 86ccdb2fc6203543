#include "roles/api/jobs/expected_load.h"

#include <algorithm>

#include "core/state/calendars/calendars.h"
#include "core/state/views.h"
#include "domain/model/jobs/job.h"

namespace dkron::api {
namespace {

constexpr int kRunsAMinute = 60;

// The activations of the minute that begins with `at`, or has it in the middle.
int count_until(const model::Job& job, const cron::Schedule& schedule, Instant at, Instant end) {
  int count = 0;
  for (; !at.is_zero() && at < end && count < kRunsAMinute; ++count)
    at = model::next_activation(job, schedule, at);
  return count;
}

void add_runs(const model::Job& job, const cron::Schedule& schedule, double weight,
              ExpectedLoad* load) {
  using Kind = cron::Schedule::Kind;
  const bool is_dense = schedule.kind() == Kind::Every && schedule.interval() < minutes(1);
  int each_minute = 0;  // The same in every minute that has any.
  for (Instant at = std::max(job.next, load->from); !at.is_zero();) {
    const auto minute = static_cast<std::size_t>((at - load->from) / minutes(1));
    if (minute >= load->runs.size()) return;
    const Instant end = load->from + minutes(1) * static_cast<std::int64_t>(minute + 1);
    if (is_dense) {
      load->runs[minute] += weight * static_cast<double>(minutes(1) / nanoseconds(1)) /
                            static_cast<double>(schedule.interval() / nanoseconds(1));
      at = end;
      continue;
    }
    if (each_minute == 0) each_minute = count_until(job, schedule, at, end);
    load->runs[minute] += weight * each_minute;
    at = schedule.kind() == Kind::Every
             ? at + schedule.interval()
             : model::next_activation(job, schedule, end - nanoseconds(1));
  }
}

}  // namespace

Result<ExpectedLoad> expected_load(const store::Reader& reader, const state::JobIndex& index,
                                   Instant now) {
  DK_TRY(index.check_loaded());
  ExpectedLoad load{Instant::from_unix(now.unix_nanos() / 60'000'000'000 * 60),
                    std::vector<double>(kLoadMinutes)};
  const std::vector<state::JobRef> jobs = index.list({}).jobs;
  const std::size_t sampled = std::min(jobs.size(), kSampledJobs);
  for (std::size_t i = 0; i < sampled; ++i) {
    auto job = state::find_job(reader, jobs[i * jobs.size() / sampled].uid);
    if (!job) return fail(job.error());
    if (!*job || (*job)->disabled || (*job)->next.is_zero()) continue;
    if (auto read = state::read_days(reader, &**job); !read) return fail(read.error());
    const auto schedule = model::parse_schedule(**job, TimeZone::local());
    if (!schedule) continue;
    add_runs(**job, *schedule, static_cast<double>(jobs.size()) / static_cast<double>(sampled),
             &load);
  }
  return load;
}

}  // namespace dkron::api
