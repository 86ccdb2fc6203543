#include "coordination/cluster/health/job_census.h"

#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "lib/base/try.h"
#include "lib/cron/following.h"

namespace dkron::cluster {
namespace {

Result<bool> is_pressing_job(const store::Reader& reader, const model::Job& job, Instant now) {
  constexpr Duration kRareGap = hours(32 * 24);
  DK_ASSIGN(const auto stored,
            state::read_message<store::JobState>(reader, store::keys::state(job.uid)));
  const Instant next = model::get_time(stored.next());
  if (job.is_child() || stored.has_owed() || (!next.is_zero() && next <= now)) return true;
  if (next.is_zero()) return false;
  const auto schedule = model::parse_or_estimate_schedule(job, TimeZone::local());
  if (!schedule) return true;
  const Instant later = cron::following(*schedule, next);
  return !later.is_zero() && later - next < kRareGap;
}

Result<void> count_job(const store::Reader& reader, const store::JobDefinition& definition,
                       Instant now, Census* census) {
  model::Job job;
  model::read_definition(definition, &job);
  const auto placement = placement_of(job, now);
  if (!placement) return {};
  if (job.schedule.starts_with("@at ") || model::has_only_fixed_times(job)) {
    DK_ASSIGN(const auto stored,
              state::read_message<store::JobState>(reader, store::keys::state(definition.uid())));
    if (model::get_time(stored.next()).is_zero()) return {};
  }
  if (census->size() == kMaxPlacements && !census->contains(*placement)) return {};
  JobSample& jobs = (*census)[*placement];
  if (++jobs.count <= kExamplesPerPlacement) jobs.examples.push_back(job.name);
  if (!jobs.is_pressing) {
    DK_ASSIGN(jobs.is_pressing, is_pressing_job(reader, job, now));
  }
  return {};
}

void count_from(const CensusSource& source, const std::shared_ptr<Census>& census,
                const std::string& from, const OnCensus& done) {
  const auto read = [source, census, from]() -> Result<std::string> {
    std::string next;
    std::size_t jobs = 0;
    Result<void> counted;
    const store::Reader& reader = source.store.reader();
    const auto visit = [&](std::string_view, const store::JobDefinition& definition) {
      if (++jobs > kJobsPerRead) next = definition.name();
      if (next.empty()) counted = count_job(reader, definition, source.now, census.get());
      return next.empty() && counted.has_value();
    };
    DK_TRY(state::scan_rows<store::JobDefinition>(reader, store::keys::definition(from),
                                                  store::keys::end_of("j/"), visit));
    if (!counted) return fail(counted.error());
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
  is_pressing = is_pressing || more.is_pressing;
  for (const std::string& name : more.examples) {
    if (examples.size() < examples_limit) examples.push_back(name);
  }
}

model::Job job_of(const Placement& placement) {
  model::Job job;
  std::tie(job.tags, job.executor, std::ignore) = placement;
  return job;
}

std::optional<Placement> placement_of(const model::Job& job, Instant now) {
  if (job.disabled || (!job.expires_at.is_zero() && job.expires_at < now)) return std::nullopt;
  needs::Needs required = needs::of_run(job);
  std::erase_if(required,
                [](const auto& one) { return one.strength != needs::Strength::Required; });
  return Placement{job.tags.value_or(model::StringMap()), job.executor, std::move(required)};
}

void take_census(const CensusSource& source, const OnCensus& done) {
  count_from(source, std::make_shared<Census>(), "", done);
}

}  // namespace dkron::cluster
