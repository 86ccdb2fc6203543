// What Go's encoding/json says about malformed JSON; users know these texts from the original.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace dkron::go {

// Looks at the first value of `text`, as json.Decoder does; what follows it is not looked at.
// Nullopt: it is well-formed, and ends before `*end`. Otherwise Go's text: "EOF" when there is
// nothing but white space, "unexpected EOF" when it is cut off, "invalid character ...".
// `*end` is then the offset of the error. The default limit is that of encoding/json.
std::optional<std::string> json_error(std::string_view text, std::size_t* end,
                                      std::size_t depth_limit = 10'000);

inline constexpr std::string_view kJsonDepthError = "exceeded max depth";

}  // namespace dkron::go
