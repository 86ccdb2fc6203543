// The commit that the program was built from. cmake/dkron_commit.cmake generates the definition.
#pragma once

namespace dkron::cli {

const char* commit();  // An abbreviated hash, or "unknown".

}  // namespace dkron::cli
