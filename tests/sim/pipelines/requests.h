// What users ask of pipeline runs, drawn at random. Any request may be refused.
#pragma once

#include "core/state/control.h"
#include "lib/base/random.h"
#include "storage/store/store.h"

namespace dkron::sim {

// Resumes, marks, cancels or replays part of a recent pipeline run, or backfills its time.
void request_pipeline_change(Random& random, const store::Reader& reader, Instant now,
                             state::Control& leader, bool may_backfill);

}  // namespace dkron::sim
