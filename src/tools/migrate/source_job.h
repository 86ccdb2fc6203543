// A job as Dkron 4 shows it, and what Dkron 4 means by it. Pure functions.
//
// Dkron 4 stores a job as JSON, but first tries to read that as protobuf. The opening brace starts
// a group, a "|" at a certain offset ends it, and the text after it is read as fields. Those stay
// set if the job has no value of its own. Any change of length, such as a cutover's mark, can make
// these stray values appear or vanish.
#pragma once

#include <string>
#include <vector>

#include "domain/model/jobs/job.h"
#include "lib/codec/json.h"

namespace dkron::migrate {

// Takes the place of a zero expires_at, which means "expired" to Dkron 4 and "never" here.
inline constexpr Instant kLongExpired = Instant::from_unix(1);

struct SourceJob {
  model::Job job;           // With `dependent_jobs`, and without stray values.
  bool is_changed = false;  // The text must not be imported as it is.
  std::vector<std::string> notes{};
};
Result<SourceJob> read_source_job(const codec::JsonValue& value);

// The job with a padded owner, which Dkron 4 reads back without stray values. read_source_job()
// removes the padding.
model::Job with_stray_guard(model::Job job);

}  // namespace dkron::migrate
