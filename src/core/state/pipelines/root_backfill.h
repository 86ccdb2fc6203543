// What a backfill of the root alone has done for the time of a pipeline run whose root has not
// succeeded. Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <cstdint>

#include "core/state/features.h"
#include "core/state/pipelines/pipeline.h"

namespace dkron::state {

inline constexpr ClusterVersion kLostBackfillVersion = 11;

enum class RootBackfill : std::uint8_t {
  None,     // Or it has failed, or the pipeline run has started its root again since.
  Started,  // It is in progress, or has succeeded.
  Lost,
};

Result<RootBackfill> find_root_backfill(const Pipeline& pipeline);

}  // namespace dkron::state
