// What /debug/vars shows of a server, in the reference's layout (spec metrics 8).
#pragma once

#include <string>
#include <vector>

#include "storage/store/store.h"

namespace dkron::server {

struct ProcessVariables {
  std::vector<std::string> command_line;
  std::string node_name;
  bool is_scheduling = false;  // It leads.
};

// Reads the jobs from the store: worker threads only. Values of secret flags are masked.
std::string variables_text(const ProcessVariables& variables, const store::Reader& reader);

}  // namespace dkron::server
