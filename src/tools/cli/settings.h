// Where the program's settings come from when nobody gives them to a command: the environment, the
// home and the working directory of this process.
#pragma once

#include <array>

#include "domain/config/config.h"

namespace dkron::cli {

// Flags of every command.
inline constexpr std::array kGlobalOptions{config::Option{
    "config", config::Type::String, "",
    "Configuration file. Client commands read their TLS settings and password from it."}};

// Without flags. Io: there is no working directory.
Result<config::Sources> process_settings();

// Whether --config or DKRON_CONFIG names a file.
bool has_config_file(const config::Flags& flags);

// Where the node with these settings keeps its managed credentials. Empty if it has none.
Path credentials_directory(const config::Sources& sources);

// dkron's directory in the one that an XDG variable names, or else in HOME/`below_home`. Empty if
// neither is set.
Path user_directory(const char* variable, const char* below_home);

}  // namespace dkron::cli
