// The warning that a deletion gives up owed work.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace dkron::api {

// Empty if nothing is owed. `owner` is singular, such as "job export".
std::vector<std::string> deletion_warnings(std::string_view owner, std::uint64_t owed_times,
                                           bool is_dry_run);

}  // namespace dkron::api
