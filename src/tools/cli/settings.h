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

}  // namespace dkron::cli
