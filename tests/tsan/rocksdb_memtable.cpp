// Hides from ThreadSanitizer how RocksDB writes a row into its memtable.
//
// The sanitizer sees the copy of the row, but not the atomic operations that publish it, so each
// later read on another thread would look like a race. The linker redirects MemTable::Add to this
// wrapper; see CMakeLists.txt. This file must not be instrumented.
#include <rocksdb/status.h>

#include <cstdint>

#include "ignore_accesses.h"

// CMakeLists.txt defines the symbol. The linter reads this file without it.
#ifdef __clang_analyzer__
#define DKRON_MEMTABLE_ADD "add"
#endif

// The class is not in RocksDB's public headers.
using Add = rocksdb::Status(void* memtable, std::uint64_t sequence, unsigned char type,
                            const void* key, const void* value, const void* protection,
                            bool is_concurrent, void* counters, void** hint);
Add real_add asm("__real_" DKRON_MEMTABLE_ADD);
Add wrap_add asm("__wrap_" DKRON_MEMTABLE_ADD);

rocksdb::Status wrap_add(void* memtable, std::uint64_t sequence, unsigned char type,
                         const void* key, const void* value, const void* protection,
                         bool is_concurrent, void* counters, void** hint) {
  const IgnoreAccesses ignore;
  return real_add(memtable, sequence, type, key, value, protection, is_concurrent, counters, hint);
}
