#include "roles/api/backfill/older_values.h"

#include "backfill.pb.h"
#include "core/state/pipelines/pipeline_rows.h"
#include "core/state/typed_rows.h"
#include "lib/base/try.h"
#include "storage/store/keys.h"

namespace dkron::api {

Result<bool> has_older_root_values(const store::Reader& reader, std::uint64_t uid,
                                   const std::string& root, std::int64_t pipeline_run,
                                   Instant time) {
  DK_ASSIGN(const auto repeat,
            state::read_message<store::BackfilledRun>(reader, store::keys::backfilled(uid, time)));
  if (repeat.result() != "success" || repeat.group() <= pipeline_run) return false;
  const std::string key = state::step_key(state::pipeline_root(uid, pipeline_run), root);
  DK_ASSIGN(const auto step, state::read_message<store::PipelineStep>(reader, key));
  return step.outcome() == store::RunSummary::SUCCESS && !step.values().empty() &&
         step.group() < repeat.group();
}

Result<void> warn_of_older_values(const store::Reader& reader, const model::Job& root,
                                  const std::vector<Instant>& times,
                                  std::vector<std::string>* warnings) {
  for (const Instant time : times) {
    DK_ASSIGN(const auto run, state::find_pipeline_at(reader, root.uid, time));
    if (!run) continue;
    DK_ASSIGN(const bool is_older,
              has_older_root_values(reader, root.uid, root.name, run->root().group(), time));
    if (!is_older) continue;
    warnings->push_back("for " + format_rfc3339(time) +
                        ", the steps get the values of the first run of " + root.name +
                        ", not those of its later backfill; for new ones, do not start at a step");
    break;
  }
  return {};
}

}  // namespace dkron::api
