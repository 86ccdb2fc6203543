// Hides from ThreadSanitizer how libraft closes the writer of a segment.
//
// libraft closes the writer's eventfd, and only then removes it from the epoll set of its loop.
// Another thread may have got the number in between. That is harmless: only the Raft thread adds to
// that set, so the removal finds nothing. The linker redirects UvWriterClose to this wrapper; see
// CMakeLists.txt. This file must not be instrumented.
#include "ignore_accesses.h"

// The function is not in libraft's public headers.
using CloseWriter = void(void* writer, void (*closed)(void* writer));
CloseWriter real_close_writer asm("__real_UvWriterClose");
CloseWriter wrap_close_writer asm("__wrap_UvWriterClose");

void wrap_close_writer(void* writer, void (*closed)(void* writer)) {
  const IgnoreAccesses ignore;
  real_close_writer(writer, closed);
}
