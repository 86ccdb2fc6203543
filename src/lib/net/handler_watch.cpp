#include "lib/net/handler_watch.h"

#include "lib/base/clock.h"
#include "lib/base/cpu_time.h"
#include "lib/base/log.h"

namespace dkron::net {
namespace {

// Reading the CPU time is a system call, so a reading serves all handlers of the next millisecond.
Duration recent_cpu_time(Duration now) {
  thread_local Duration read_at{0};
  thread_local Duration reading{0};
  if (now - read_at > milliseconds(1)) {
    read_at = now;
    reading = thread_cpu_time();
  }
  return reading;
}

}  // namespace

HandlerWatch::HandlerWatch()
    : before_(system_clock().steady()), cpu_before_(recent_cpu_time(before_)) {}

// The CPU time tells a handler that computes from a machine that is busy or a call that blocks.
HandlerWatch::~HandlerWatch() {
  const Duration took = system_clock().steady() - before_;
  if (took <= kSlow) return;
  log::debug("main: A handler blocked the event loop",
             {{"took", took}, {"cpu_ms", (thread_cpu_time() - cpu_before_) / milliseconds(1)}});
}

}  // namespace dkron::net
