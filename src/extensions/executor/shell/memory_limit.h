// The text of a shell job's memory limit. A pure function, thread-safe.
#pragma once

#include <cstdint>
#include <string_view>

#include "lib/base/error.h"

namespace dkron::executor {

// "512MB", "1.5g" or bytes; powers of 1024. The texts of errors are the original's.
Result<std::uint64_t> parse_memory_limit(std::string_view text);

}  // namespace dkron::executor
