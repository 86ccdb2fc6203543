// Opens what `dkron import` reads: a cluster's API, an export or a data directory. Blocks.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tools/cli/api_client.h"
#include "tools/migrate/rest_cluster.h"

namespace dkron::cli {

struct ImportSource {
  std::string label;   // Without credentials.
  std::string jobs{};  // As GET /v1/jobs responds.
  std::optional<migrate::RestCluster> cluster{};
  std::map<std::string, std::vector<model::Execution>> executions{};  // Of a data directory.
};

bool is_api_address(const std::string& source);

// If the source's leader cannot be reached, that is an error with `needs_leader`, else a warning.
Result<ImportSource> open_import_source(const std::string& source, bool needs_leader);

migrate::RestCluster cluster_behind(const std::string& label, ApiClient client);

}  // namespace dkron::cli
