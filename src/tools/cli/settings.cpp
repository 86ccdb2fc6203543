#include "tools/cli/settings.h"

#include <unistd.h>

#include <cstdlib>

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

bool has_config_file(const config::Flags& flags) {
  const char* file = std::getenv("DKRON_CONFIG");
  return flags.has("config") || (file != nullptr && *file != '\0');
}

Path credentials_directory(const config::Sources& sources) {
  std::vector<config::Option> options;
  for (const config::Option& option : config::agent_options()) {
    if (option.name == "credentials-dir" || option.name == "data-dir" ||
        option.name.starts_with("join-token"))
      options.push_back(option);
  }
  const auto values = config::load_values(sources, options);
  if (!values) return {};
  if (!values->at("credentials-dir").empty()) return values->at("credentials-dir");
  if (values->at("join-token").empty() && values->at("join-token-file").empty()) return {};
  // A join token may also be in the environment of a machine that is not a node.
  const Path directory = Path(values->at("data-dir")) / "credentials";
  return ::access(directory.c_str(), F_OK) == 0 ? directory : Path();
}

Path user_directory(const char* variable, const char* below_home) {
  const char* base = std::getenv(variable);
  if (base != nullptr && *base == '/') return Path(base) / "dkron";
  const char* home = std::getenv("HOME");
  return home != nullptr && *home != '\0' ? Path(home) / below_home / "dkron" : Path();
}

}  // namespace dkron::cli
