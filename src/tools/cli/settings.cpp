#include "tools/cli/settings.h"

#include <unistd.h>

extern char** environ;

namespace dkron::cli {

Result<config::Sources> process_settings() {
  config::Sources sources;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text(*entry);
    const auto equals = text.find('=');
    if (equals == text.npos) continue;
    sources.environment.emplace(text.substr(0, equals), text.substr(equals + 1));
  }
  sources.home = sources.environment["HOME"];
  std::error_code error;
  sources.working_directory = std::filesystem::current_path(error);
  if (error) {
    return fail(ErrorCode::Io, "cannot determine the working directory: " + error.message());
  }
  return sources;
}

}  // namespace dkron::cli
