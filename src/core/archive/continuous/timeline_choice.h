// Which timeline of a continuous backup a command reads. It never guesses between two histories
// that existed at the same time. All calls block.
#pragma once

#include <string>
#include <vector>

#include "core/archive/continuous/replay.h"

namespace dkron::archive {

// The timelines that `name` selects, or else all of the only cluster, oldest first. Never empty.
// The name of a writer keeps selecting its timeline when later leaders have continued it.
Result<std::vector<Timeline>> select_timelines(Repository& repository, const std::string& name);

// The one that has the moment. The error lists the candidates if there are several.
Result<Timeline> choose_timeline(const std::vector<Timeline>& timelines, const Moment& moment);

}  // namespace dkron::archive
