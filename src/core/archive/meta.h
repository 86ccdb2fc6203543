// The member meta.json of an archive. Pure functions, thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "core/archive/archive.h"

namespace dkron::archive {

std::string to_json(const Meta& meta);
// Corrupt for what to_json() does not write; members that it does not know are ignored. A later
// format is Unsupported.
Result<Meta> parse_meta(std::string_view json);

}  // namespace dkron::archive
