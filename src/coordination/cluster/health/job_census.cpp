#include "coordination/cluster/health/job_census.h"

#include "core/state/views.h"
#include "lib/base/try.h"

namespace dkron::cluster {
namespace {

void count_from(const CensusSource& source, const std::shared_ptr<Census>& census,
                const std::string& from, const OnCensus& done) {
  const auto read = [source, census, from]() -> Result<std::string> {
    std::string next;
    std::size_t jobs = 0;
    const auto visit = [&](const model::Job& job) {
      if (++jobs > kJobsPerRead) next = job.name;
      if (next.empty()) count_job(job, source.now, census.get());
      return next.empty();
    };
    DK_TRY(state::visit_jobs(source.store.reader(), visit, from));
    return next;
  };
  const auto on_page = [source, census, done](const Result<std::string>& next) {
    if (!next) return done(fail(next.error()));
    next->empty() ? done(std::move(*census)) : count_from(source, census, *next, done);
  };
  if (!run_on_worker(source.workers, source.loop, read, on_page))
    done(fail(ErrorCode::Overloaded, "all worker threads are busy"));
}

}  // namespace

void JobSample::add(const JobSample& more, std::size_t examples_limit) {
  count += more.count;
  for (const std::string& name : more.examples) {
    if (examples.size() < examples_limit) examples.push_back(name);
  }
}

model::Job job_of(const Placement& placement) {
  model::Job job;
  std::tie(job.tags, job.executor, std::ignore) = placement;
  return job;
}

void count_job(const model::Job& job, Instant now, Census* census) {
  const bool has_ended = (!job.expires_at.is_zero() && job.expires_at < now) ||
                         ((job.schedule.starts_with("@at ") || model::has_only_fixed_times(job)) &&
                          job.next.is_zero());
  if (job.disabled || has_ended) return;
  const Placement placement{job.tags.value_or(model::StringMap()), job.executor,
                            state::requirement_to_run(job).version};
  if (census->size() == kMaxPlacements && !census->contains(placement)) return;
  JobSample& jobs = (*census)[placement];
  if (++jobs.count <= kExamplesPerPlacement) jobs.examples.push_back(job.name);
}

void take_census(const CensusSource& source, const OnCensus& done) {
  count_from(source, std::make_shared<Census>(), "", done);
}

}  // namespace dkron::cluster
