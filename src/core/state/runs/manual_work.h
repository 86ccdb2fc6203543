// Which manual runs stand for work of their own, which no later run makes up for.
//
// Those are the runs with inputs, or with an idempotency key that their caller has chosen. The work
// is named by the ID of its first run, and is owed until that or a repair of it has succeeded.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "core/state/runs/execution_id.h"
#include "core/state/typed_rows.h"
#include "storage/store/keys.h"

namespace dkron::state {

// With other inputs than the defaults, a run may have done something else than a scheduled one.
inline bool are_default_inputs(const store::RunInputs& inputs, const store::JobDefinition& job) {
  return inputs.args().empty() && !inputs.has_payload() &&
         std::all_of(inputs.env().begin(), inputs.env().end(), [&job](const auto& variable) {
           const auto declared = job.inputs().find(variable.first);
           return declared != job.inputs().end() &&
                  declared->second.default_value() == variable.second;
         });
}

// 0 if the run has none. A replay has that of its execution. Reads the disk.
inline Result<std::int64_t> find_manual_work(const store::Reader& reader,
                                             const store::JobDefinition& job,
                                             const store::ManualRunCommand& run) {
  if (run.has_scheduled_at()) return 0;
  if (run.repeats().empty())
    return run.has_chosen_key() || !are_default_inputs(run.inputs(), job) ? run.group() : 0;
  std::int64_t work = 0;
  DK_TRY(scan_prefix<store::Execution>(reader, store::keys::executions_of(job.uid()),
                                       [&](std::string_view, const store::Execution& row) {
                                         if (!has_execution_id(row, run.repeats())) return true;
                                         work = row.manual_work();
                                         return false;
                                       }));
  return work;
}

}  // namespace dkron::state
