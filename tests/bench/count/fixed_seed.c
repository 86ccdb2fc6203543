// RocksDB seeds its skip lists with the hash of the thread's ID, which changes the cost of a write
// by several percent. This gives that hash a fixed value.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <pthread.h>
#include <string.h>

#define STD_HASH_BYTES "_ZSt11_Hash_bytesPKvmm"

size_t hash_bytes(const void* bytes, size_t size, size_t seed) __asm__(STD_HASH_BYTES);

size_t hash_bytes(const void* bytes, size_t size, size_t seed) {
  static __typeof__(hash_bytes)* original;
  if (original == NULL) original = dlsym(RTLD_NEXT, STD_HASH_BYTES);
  if (size != sizeof(pthread_t)) return original(bytes, size, seed);
  const pthread_t self = pthread_self();
  return memcmp(bytes, &self, size) == 0 ? 1 : original(bytes, size, seed);
}
