// The pages of the program file that only its start needs.
#pragma once

namespace dkron::agent {

// Unmaps all read-only pages of the program; those that are still needed return on their next use.
// The rest stay in the page cache, but no longer count as resident, and are the first to be
// evicted.
void release_startup_pages();

}  // namespace dkron::agent
