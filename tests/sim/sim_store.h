// Gives a MemoryStore the generations that snapshot restores need.
#pragma once

#include <memory>

#include "storage/store/memory_store.h"

namespace dkron::sim {

// `rows` outlives the result, as a disk outlives a process. Open it again after a crash.
std::unique_ptr<store::Store> open_store(store::MemoryStore& rows);

}  // namespace dkron::sim
