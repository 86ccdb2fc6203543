#include <future>

#include "core/state/index/definition_outlines.h"
#include "core/state/index/job_index.h"
#include "core/state/typed_rows.h"

namespace dkron::state {

// States are sorted by uid and definitions by name, so a summary is filled in two passes. The scan
// of the definitions must begin later: the index ignores changes that are older than a job's state.
Result<void> load_index(const store::Reader& reader, JobIndex* index) {
  constexpr std::size_t kJobsForSecondThread = 5'000;
  index->clear();
  JobTable jobs;
  const auto read_outlines = [&reader] { return DefinitionOutlines::read(reader); };
  std::future<Result<DefinitionOutlines>> reading;
  store::JobState state;
  JobSummary summary;
  summary.has_former_defaults = true;  // Until the definition is read, there is no node window.
  DK_TRY(parse_rows(reader, "s/", [&](std::string_view row) {
    if (!parse_into(row, &state)) return false;
    summary.uid = state.uid();
    summary.name = state.name();
    summarize_state(state, &summary);
    jobs.insert(summary);
    if (jobs.size() == kJobsForSecondThread)
      reading = std::async(std::launch::async, read_outlines);
    return true;
  }));
  DK_ASSIGN(auto outlines, reading.valid() ? reading.get() : read_outlines());

  NameOrder names;
  FilterSets sets;
  DK_TRY(outlines.consume([&](const store::JobDefinition& definition, const Terms& terms) {
    IndexedJob* job = jobs.find(definition.uid());
    if (job == nullptr) return;
    job->read(&summary);
    summarize_definition(definition, &summary);
    job->write(summary);
    jobs.note_written(summary);
    names.insert(job);
    sets.add(job, terms);
  }));
  // Jobs can be deleted between the starts of the two scans.
  if (names.size() != jobs.size())
    jobs.erase_if([&names](const IndexedJob& job) { return names.find(job.name()) != &job; });
  index->assign(std::move(jobs), std::move(names), std::move(sets));
  return {};
}

}  // namespace dkron::state
