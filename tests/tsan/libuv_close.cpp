// Shows ThreadSanitizer when libuv closes a descriptor.
//
// libuv does that through syscall(), which the sanitizer does not intercept, so the next owner of
// the number would seem to race with libuv. This definition takes the place of the C library's.
// This file must not be instrumented.
#include <dlfcn.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cstdarg>

#include "ignore_accesses.h"

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): glibc's name is reserved.
extern "C" long syscall(long number, ...) noexcept {
  std::array<long, 6> arguments{};
  va_list list;
  va_start(list, number);
  for (long& argument : arguments) argument = va_arg(list, long);
  va_end(list);
  const auto [a, b, c, d, e, f] = arguments;
  if (number == SYS_close) {
    const IgnoreAccesses ignore;  // Neither does it see how libuv orders the descriptor's uses.
    return ::close(static_cast<int>(a));
  }
  // Set on first use, because the guard of a dynamically initialized static calls syscall().
  static std::atomic<void*> next = nullptr;
  if (next == nullptr) next = ::dlsym(RTLD_NEXT, "syscall");
  return reinterpret_cast<decltype(&syscall)>(next.load())(number, a, b, c, d, e, f);
}
