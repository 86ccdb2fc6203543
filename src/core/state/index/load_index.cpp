#include "core/state/index/job_index.h"
#include "core/state/typed_rows.h"

namespace dkron::state {

Result<void> load_index(const store::Reader& reader, JobIndex* index) {
  index->clear();
  // States are sorted by uid, definitions by name: the summary is filled in two passes. Only
  // the second pass adds jobs to the filter sets, where adding in name order is cheapest.
  DK_TRY(scan_prefix<store::JobState>(reader, "s/",
                                      [&](std::string_view, const store::JobState& state) {
                                        store::JobDefinition named;
                                        named.set_uid(state.uid());
                                        named.set_name(state.name());
                                        index->apply(JobChanged{summarize(named, state)});
                                        return true;
                                      }));
  return scan_prefix<store::JobDefinition>(
      reader, "j/", [&](std::string_view, const store::JobDefinition& definition) {
        JobSummary summary;
        if (!index->find(definition.uid(), &summary)) return true;
        summarize_definition(definition, &summary);
        index->apply(JobChanged{std::move(summary), true, terms_of(definition)});
        return true;
      });
}

}  // namespace dkron::state
