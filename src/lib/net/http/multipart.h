// Files in forms (multipart/form-data, RFC 7578), as browsers and `curl -F file=@jobs.json` send
// them.
//
// Pure functions, thread-safe.
#pragma once

#include <optional>
#include <string_view>

namespace dkron::net {

// The content of the file that the form has under `name`; nullopt when there is none, which
// includes everything that is no form. Fields without file name are no files. The view is into
// `body`.
std::optional<std::string_view> find_file(std::string_view content_type, std::string_view body,
                                          std::string_view name);

}  // namespace dkron::net
