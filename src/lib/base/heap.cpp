#include "lib/base/heap.h"

#include <map>
#include <mutex>

#include <jemalloc/jemalloc.h>

#include <cstdint>

#pragma weak mallctl

// Few arenas and no huge pages keep what the threads hold back small. Answers of many megabytes
// come and go all the time: their memory is kept like any other, not faulted in anew for each.
const char* malloc_conf = "narenas:2,thp:never,oversize_threshold:0,max_background_threads:1";

namespace dkron {
namespace {

template <class Value>
void set(const char* name, Value value) {
  if (&mallctl != nullptr) mallctl(name, nullptr, nullptr, &value, sizeof value);
}

std::size_t get(const char* name) {
  std::size_t value = 0;
  std::size_t size = sizeof value;
  if (&mallctl != nullptr) mallctl(name, &value, &size, nullptr, 0);
  return value;
}

}  // namespace

HeapUse read_heap_use() {
  set("epoch", std::uint64_t{1});  // Brings the figures up to date.
  return {get("stats.allocated"), get("stats.resident")};
}

void use_heap_arena(HeapArena arena) {
  static std::mutex mutex;
  static std::map<HeapArena, unsigned> indexes;  // An arena is never destroyed, so it is reused.
  const std::lock_guard lock(mutex);
  if (!indexes.contains(arena)) {
    unsigned index = 0;
    std::size_t size = sizeof index;
    if (&mallctl == nullptr || mallctl("arenas.create", &index, &size, nullptr, 0) != 0) return;
    indexes.emplace(arena, index);
  }
  set("thread.arena", indexes.at(arena));
}

void start_heap_decay() {
  set("background_thread", true);
}

}  // namespace dkron
