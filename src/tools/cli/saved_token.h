// The session tokens that `dkron login` saves: one file for each API address, in dkron/tokens below
// the user's configuration directory. Blocking; no state.
#pragma once

#include <string>

#include "lib/base/error.h"

namespace dkron::cli {

// Empty if none is saved for exactly this address.
Result<std::string> find_saved_token(const std::string& base_url);
Result<void> save_token(const std::string& base_url, const std::string& secret);
Result<void> erase_saved_token(const std::string& base_url);

}  // namespace dkron::cli
