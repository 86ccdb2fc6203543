// Masks the credentials that users have written into a command or a URL, for display.
//
// They are recognized by their form, and by the names of variables, options and headers. A value
// that is wrongly masked costs little, since `dkron job get` shows it. Pure function.
#pragma once

#include <string>
#include <string_view>

namespace dkron::cli {

std::string mask_credentials(std::string_view text);

}  // namespace dkron::cli
