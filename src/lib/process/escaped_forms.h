// The forms in which shells and JSON encoders print a text. Pure, thread-safe.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace dkron::process {

// Without the quotes around them. The result may repeat a form, or contain the text itself.
std::vector<std::string> escaped_forms(std::string_view text);

}  // namespace dkron::process
