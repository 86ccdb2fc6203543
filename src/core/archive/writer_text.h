// How a backup's writer is shown to people.
#pragma once

#include <string>

#include "backup.pb.h"

namespace dkron::archive {

// Empty for the tenure 0.
inline std::string describe_writer(const store::Tenure& tenure) {
  if (tenure.node().empty()) return {};
  return tenure.node() + " at " + tenure.address() +
         (tenure.is_copy() ? " from a copied data directory" : "");
}

}  // namespace dkron::archive
