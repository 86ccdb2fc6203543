// What the commands that restore a backup as a new cluster both say.
#pragma once

namespace dkron::cli {

inline constexpr const char* kRestoredDestinationsNote =
    "The restored destinations get this cluster's alerts; see `dkron notify list`. It cannot\n"
    "resolve the incidents of the old cluster, so close those at their receivers.";

}  // namespace dkron::cli
