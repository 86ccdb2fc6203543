#include "roles/api/runs/continuing_work.h"

#include <fmt/format.h>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/definitions/job_rows.h"
#include "lib/base/try.h"

namespace dkron::api {

Result<std::vector<std::string>> warn_of_continuing_work(const store::Reader& reader,
                                                         const auth::Principal& caller,
                                                         const std::set<std::string>& jobs) {
  DK_ASSIGN(const auto names, state::with_ancestors(reader, {jobs.begin(), jobs.end()}));
  std::vector<std::string> warnings;
  for (const std::string& name : names) {
    DK_ASSIGN(const auto job, state::find_job_rows(reader, name));
    if (!job || !auth::may(caller, auth::Capability::Read, name)) continue;
    DK_ASSIGN(const auto backfill, state::find_backfill(reader, job->state.uid()));
    if (backfill && state::has_pending(*backfill) &&
        (jobs.contains(name) || backfill->request().include_dependents())) {
      warnings.push_back(fmt::format(
          "the backfill of job {0} continues; to stop it, run `dkron job backfill {0} --cancel`",
          name));
    }
    if (job->state.owed().requested() > 0) {
      warnings.push_back(fmt::format(
          "owed times of job {0} are being finished; to start no more, run `dkron owed cancel {0}`",
          name));
    }
  }
  return warnings;
}

}  // namespace dkron::api
