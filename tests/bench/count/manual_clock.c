// Preloaded into a server, whose clocks then show the time in the file MANUAL_CLOCK_FILE: Unix
// nanoseconds, far ahead of the real clocks. Waits keep their real length.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

static const int64_t kSecond = 1000000000;
// A timer that is nearly due would otherwise keep a thread busy while the clock stands still.
static const int64_t kShortestWait = 5000000;

static int64_t manual_now(void) {
  static const volatile int64_t* shared;
  if (shared == NULL) {
    const int file = open(getenv("MANUAL_CLOCK_FILE"), O_RDONLY | O_CLOEXEC);
    shared = mmap(NULL, sizeof *shared, PROT_READ, MAP_SHARED, file, 0);
    if (shared == MAP_FAILED) abort();
    close(file);
  }
  return *shared;
}

static int64_t to_nanoseconds(struct timespec time) {
  return time.tv_sec * kSecond + time.tv_nsec;
}

static struct timespec to_timespec(int64_t nanoseconds) {
  return (struct timespec){nanoseconds / kSecond, nanoseconds % kSecond};
}

static int64_t lengthen(int64_t wait) {
  return wait > 0 && wait < kShortestWait ? kShortestWait : wait;
}

int clock_gettime(clockid_t clock, struct timespec* time) {
  (void)clock;
  *time = to_timespec(manual_now());
  return 0;
}

int gettimeofday(struct timeval* time, void* zone) {
  (void)zone;
  const struct timespec now = to_timespec(manual_now());
  *time = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
  return 0;
}

int timerfd_settime(int timer, int flags, const struct itimerspec* value, struct itimerspec* old) {
  struct itimerspec real = *value;
  if (flags == 0) real.it_value = to_timespec(lengthen(to_nanoseconds(value->it_value)));
  return (int)syscall(SYS_timerfd_settime, timer, flags, &real, old);
}

int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock,
                           const struct timespec* deadline) {
  static __typeof__(pthread_cond_clockwait)* original;
  if (original == NULL) original = dlsym(RTLD_NEXT, "pthread_cond_clockwait");
  struct timespec real;
  syscall(SYS_clock_gettime, clock, &real);
  real = to_timespec(to_nanoseconds(real) + lengthen(to_nanoseconds(*deadline) - manual_now()));
  return original(condition, mutex, clock, &real);
}
