// Masks the credentials that users have written into a command, a URL or another text.
//
// They are recognized by their form, and by the names of variables, options and headers. A value
// that is wrongly masked costs little, since whoever may write the job still sees it. Pure
// functions that take linear time, thread-safe.
#pragma once

#include <string>
#include <string_view>

namespace dkron::model {

// Whether a variable, an option, a header or a field with this name holds a credential.
bool names_credential(std::string_view name);

// `mask` must start with "***". Masking a text again changes nothing.
std::string mask_text(std::string_view text, std::string_view mask);
// The same for a URL, or for a list of addresses without a scheme, as brokers take.
std::string mask_address(std::string_view address, std::string_view mask);

}  // namespace dkron::model
