// What manual runs, replays, backfills and catch-ups have to know about pipeline runs.
// The functions that take a reader read the disk: worker threads only.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/state/index/job_index.h"
#include "domain/model/execution.h"
#include "domain/model/jobs/job.h"
#include "roles/api/exchange.h"
#include "roles/api/json_fields.h"
#include "storage/store/store.h"

namespace dkron::api {

// The step that the field names, on which the caller needs `run`. Empty if the field is absent.
Result<std::string> read_named_step(const Exchange& exchange, const JsonFields& fields,
                                    const std::string& field);

bool has_parent(const state::JobIndex& index, const std::string& job);
bool owes_work(const state::JobIndex& index, const std::string& job);

struct StepStart {
  std::vector<std::string> warnings{};
  std::int64_t continued_run = 0;  // The pipeline run that a replay continues.
  std::string duplicate{};         // Why a replay needs a confirmation, if it does.
  std::string failed_execution{};  // That `duplicate` is about.
};
// `repeats` is the execution that a replay repeats, and empty for a manual run.
Result<StepStart> review_step_start(const store::Reader& reader, const auth::Principal& caller,
                                    const std::string& job, const std::string& repeats,
                                    Instant now);
// `named` is the ID by which the caller has selected the execution.
Result<StepStart> review_replay(const store::Reader& reader, const auth::Principal& caller,
                                const model::Execution& execution, const std::string& named,
                                Instant now);

// For a backfill of whole pipeline runs, which take the place of owed ones that have got further.
Result<std::vector<std::string>> warn_of_owed_progress(const store::Reader& reader,
                                                       const model::Job& root,
                                                       const std::vector<Instant>& times);

// The IDs of the failed runs for times in the range that a catch-up leaves to a resume.
Result<std::vector<std::string>> list_runs_to_resume(const store::Reader& reader,
                                                     std::uint64_t root_uid, Instant since,
                                                     Instant until);

}  // namespace dkron::api
