// The only place that includes libraft, for the .cpp files of this folder.
//
// raft.h has no extern "C", and its ABI checks define structs inside sizeof, which is not C++:
// while it is read, sizeof is a macro that satisfies those checks (libraft_test.cpp compares the
// true sizes with those that a C compiler sees). Functions and structs share names, so we always
// write `struct raft_apply`.
#pragma once

#include <stdbool.h>  // These first, so that only raft.h sees the macro below.
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <uv.h>

#include <string_view>

extern "C" {
#ifdef __clang__
#pragma clang diagnostic push
#pragma clang diagnostic ignored "-Wkeyword-macro"
#endif
#pragma push_macro("sizeof")
#define sizeof(...) 1
#include <raft.h>
#pragma pop_macro("sizeof")
#ifdef __clang__
#pragma clang diagnostic pop
#endif
#include <raft/uv.h>

// Not in its headers: calls back for the requests that are done. raft_uv does it in each turn of
// its loop, so whoever brings another raft_io does.
void LegacyFireCompletedRequests(struct raft* r);
// Not in its headers either: adapts a leader's record of its followers to a new configuration.
int progressRebuildArray(struct raft* r, const struct raft_configuration* configuration);
// The free log space in KiB that the server at this position of the configuration last reported.
unsigned short progressGetCapacity(const struct raft* r, unsigned i);
}

// guards.h and write_guard.h correct faults of this version, and rely on its internals and on the
// texts of its trace messages. Review both before you accept another one.
static_assert(RAFT_VERSION_NUMBER == 2201, "exactly libraft 0.22.1 is needed");

namespace dkron::raft {

inline std::string_view bytes_of(const struct raft_buffer& buffer) {
  return {static_cast<const char*>(buffer.base), buffer.len};
}

}  // namespace dkron::raft
