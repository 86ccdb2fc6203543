// The heap of this process, as jemalloc keeps it. Only the program itself is linked with that;
// tests and builds with a sanitizer have other allocators, of which nothing is known. Thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>

namespace dkron {

struct HeapUse {
  std::size_t allocated_bytes = 0;
  std::size_t resident_bytes = 0;  // With what is free and not given back yet.
};
HeapUse read_heap_use();

// From now on a thread gives back to the system what has been free for ten seconds, also while
// nothing is allocated.
void start_heap_decay();

// A thread that allocates for every run is about a tenth faster with an arena of its own.
enum class HeapArena : std::uint8_t { Raft, Http };
void use_heap_arena(HeapArena arena);

}  // namespace dkron
