// Shows ThreadSanitizer the boundary between dkron and gRPC, which is not instrumented.
//
// The sanitizer sees gRPC allocate, copy and free memory, but not how it synchronizes, so every
// call would look like a race. Here it ignores what happens inside gRPC, and learns that a callback
// runs after the code that last entered gRPC. dkron's callbacks stay checked. The linker redirects
// each function NAME to __wrap_NAME; see CMakeLists.txt. This file must not be instrumented.
#include <grpc/grpc.h>
#include <grpc/grpc_posix.h>
#include <grpc/grpc_security.h>
#include <pthread.h>
#include <sanitizer/tsan_interface.h>

#include "ignore_accesses.h"

// CMakeLists.txt defines the symbols. The linter reads this file without them.
#ifdef __clang_analyzer__
#define DKRON_ABSL_LOCK "lock"
#define DKRON_ABSL_UNLOCK "unlock"
#define DKRON_GRPC_ON_DONE "on_done"
#endif

// NOLINTBEGIN(bugprone-reserved-identifier, readability-identifier-naming): the tools set the
// names.
extern "C" {
void __real___tsan_func_entry(void* caller);
void __real___tsan_func_exit();
decltype(pthread_create) __real_pthread_create;
// Of absl::Mutex, which also guards the parts of gRPC that are inline in its headers.
void real_lock(void* mutex) asm("__real_" DKRON_ABSL_LOCK);
void wrap_lock(void* mutex) asm("__wrap_" DKRON_ABSL_LOCK);
void real_unlock(void* mutex) asm("__real_" DKRON_ABSL_UNLOCK);
void wrap_unlock(void* mutex) asm("__wrap_" DKRON_ABSL_UNLOCK);
void real_schedule_on_done(void* call, bool is_inline) asm("__real_" DKRON_GRPC_ON_DONE);
void wrap_schedule_on_done(void* call, bool is_inline) asm("__wrap_" DKRON_GRPC_ON_DONE);
}

namespace {

char boundary;  // Only its address matters.
// The instrumented functions on the stack of one of gRPC's threads. Negative on any other thread.
thread_local int callback_depth = -1;

void enter_grpc() {
  __tsan_release(&boundary);
  AnnotateIgnoreWritesBegin(__FILE__, __LINE__);
}

void leave_grpc() {
  AnnotateIgnoreWritesEnd(__FILE__, __LINE__);
}

// A call that waits for gRPC's threads ends after their callbacks.
enum class Waits : bool { No, Yes };

class GrpcCall {
 public:
  explicit GrpcCall(Waits waits) : waits_(waits) { enter_grpc(); }
  GrpcCall(const GrpcCall&) = delete;
  GrpcCall& operator=(const GrpcCall&) = delete;
  ~GrpcCall() {
    leave_grpc();
    if (waits_ == Waits::Yes) __tsan_acquire(&boundary);
  }

 private:
  Waits waits_;
};

struct ThreadStart {
  void* (*function)(void*);
  void* argument;
};

void* run_grpc_thread(void* owned_start) {
  const ThreadStart start = *static_cast<ThreadStart*>(owned_start);
  delete static_cast<ThreadStart*>(owned_start);
  const GrpcCall call(Waits::Yes);
  callback_depth = 0;
  void* result = start.function(start.argument);
  callback_depth = -1;
  return result;
}

}  // namespace

extern "C" {

// Of the code in the program itself, only gRPC calls this. std::thread is in a shared library.
int __wrap_pthread_create(pthread_t* thread, const pthread_attr_t* attributes,
                          void* (*function)(void*), void* argument) {
  return __real_pthread_create(thread, attributes, &run_grpc_thread,
                               new ThreadStart{function, argument});
}

void __wrap___tsan_func_entry(void* caller) {
  if (callback_depth >= 0 && callback_depth++ == 0) {
    leave_grpc();
    __tsan_acquire(&boundary);
  }
  __real___tsan_func_entry(caller);
}

void __wrap___tsan_func_exit() {
  if (callback_depth > 0 && --callback_depth == 0) enter_grpc();
  __real___tsan_func_exit();
}

void wrap_lock(void* mutex) {
  real_lock(mutex);
  __tsan_acquire(mutex);
}

// gRPC also passes callbacks to its threads under a mutex.
void wrap_unlock(void* mutex) {
  __tsan_release(mutex);
  __tsan_release(&boundary);
  real_unlock(mutex);
}

// OnDone() follows all other callbacks of its call, and can run inside the last of them.
void wrap_schedule_on_done(void* call, bool is_inline) {
  __tsan_acquire(&boundary);
  real_schedule_on_done(call, is_inline);
}

// CMakeLists.txt reads the names from the lines that use this.
#define DKRON_WRAP(name, waits, result, parameters, arguments) \
  decltype(name) __real_##name;                                \
  result __wrap_##name parameters {                            \
    const GrpcCall call(Waits::waits);                         \
    return __real_##name arguments;                            \
  }

// clang-format off
DKRON_WRAP(grpc_call_start_batch, No, grpc_call_error,
           (grpc_call* a, const grpc_op* b, size_t c, void* d, void* e), (a, b, c, d, e))
DKRON_WRAP(grpc_call_cancel, No, grpc_call_error, (grpc_call* a, void* b), (a, b))
DKRON_WRAP(grpc_call_cancel_with_status, No, grpc_call_error,
           (grpc_call* a, grpc_status_code b, const char* c, void* d), (a, b, c, d))
DKRON_WRAP(grpc_call_get_peer, No, char*, (grpc_call* a), (a))
DKRON_WRAP(grpc_call_unref, No, void, (grpc_call* a), (a))
DKRON_WRAP(grpc_channel_create, No, grpc_channel*,
           (const char* a, grpc_channel_credentials* b, const grpc_channel_args* c), (a, b, c))
DKRON_WRAP(grpc_channel_create_call, No, grpc_call*,
           (grpc_channel* a, grpc_call* b, uint32_t c, grpc_completion_queue* d, grpc_slice e,
            const grpc_slice* f, gpr_timespec g, void* h), (a, b, c, d, e, f, g, h))
DKRON_WRAP(grpc_channel_check_connectivity_state, No, grpc_connectivity_state,
           (grpc_channel* a, int b), (a, b))
DKRON_WRAP(grpc_channel_reset_connect_backoff, No, void, (grpc_channel* a), (a))
DKRON_WRAP(grpc_channel_destroy, No, void, (grpc_channel* a), (a))
DKRON_WRAP(grpc_server_add_channel_from_fd, No, void,
           (grpc_server* a, int b, grpc_server_credentials* c), (a, b, c))
DKRON_WRAP(grpc_server_cancel_all_calls, No, void, (grpc_server* a), (a))
DKRON_WRAP(grpc_server_shutdown_and_notify, No, void,
           (grpc_server* a, grpc_completion_queue* b, void* c), (a, b, c))
DKRON_WRAP(grpc_server_destroy, Yes, void, (grpc_server* a), (a))
DKRON_WRAP(grpc_completion_queue_next, Yes, grpc_event,
           (grpc_completion_queue* a, gpr_timespec b, void* c), (a, b, c))
DKRON_WRAP(grpc_completion_queue_pluck, Yes, grpc_event,
           (grpc_completion_queue* a, void* b, gpr_timespec c, void* d), (a, b, c, d))
DKRON_WRAP(grpc_completion_queue_destroy, No, void, (grpc_completion_queue* a), (a))
DKRON_WRAP(grpc_shutdown, Yes, void, (), ())
// clang-format on

}  // extern "C"
// NOLINTEND(bugprone-reserved-identifier, readability-identifier-naming)
