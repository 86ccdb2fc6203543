#include "domain/model/jobs/job_size.h"

#include "domain/model/rows.h"

namespace dkron::model {

Result<void> check_size(const Job& job) {
  if (to_definition(job).ByteSizeLong() <= kJobLimitBytes) return {};
  return fail(ErrorCode::InvalidArgument, "the job is larger than 256 KiB");
}

}  // namespace dkron::model
