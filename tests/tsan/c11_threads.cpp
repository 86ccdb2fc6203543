// Shows ThreadSanitizer the threads of librdkafka.
//
// The sanitizer does not intercept the C11 functions, and crashes on a thread that it has not seen
// starting. These definitions take the place of the C library's. grpc_boundary.cpp wraps
// pthread_create(), so the library's own accesses on such a thread are ignored, as gRPC's are.
// This file must not be instrumented.
#include <pthread.h>
#include <threads.h>

#include <cstdint>
#include <memory>

namespace {

struct C11ThreadStart {
  thrd_start_t function;
  void* argument;
};

void* run_thread(void* owned_start) {
  const std::unique_ptr<C11ThreadStart> start(static_cast<C11ThreadStart*>(owned_start));
  // NOLINTNEXTLINE(performance-no-int-to-ptr): that is how a thread returns an int.
  return reinterpret_cast<void*>(static_cast<std::intptr_t>(start->function(start->argument)));
}

}  // namespace

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): glibc's names are reserved.
extern "C" int thrd_create(thrd_t* thread, thrd_start_t function, void* argument) {
  auto* start = new C11ThreadStart{function, argument};
  if (pthread_create(thread, nullptr, &run_thread, start) == 0) return thrd_success;
  delete start;
  return thrd_error;
}

extern "C" int thrd_join(thrd_t thread, int* result) {
  void* value = nullptr;
  if (pthread_join(thread, &value) != 0) return thrd_error;
  if (result != nullptr) *result = static_cast<int>(reinterpret_cast<std::intptr_t>(value));
  return thrd_success;
}

extern "C" int thrd_detach(thrd_t thread) {
  return pthread_detach(thread) == 0 ? thrd_success : thrd_error;
}
// NOLINTEND(readability-inconsistent-declaration-parameter-name)
