// Collects the files of a support archive from one server, and removes the secrets from them.
//
// Only GET requests are sent, and none of them needs a leader. Blocks.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "tools/cli/api_client.h"

namespace dkron::cli {

inline constexpr std::size_t kDebugJobLimit = 100'000;

struct DebugFile {
  std::string name;
  std::string content;
};

struct ServerDiagnostics {
  bool has_responded = false;
  std::vector<DebugFile> files;
  std::vector<std::string> failures;  // "GET PATH: reason", one for each failed request.
};

// `client` must have a single address.
ServerDiagnostics collect_diagnostics(const ApiClient& client);

}  // namespace dkron::cli
