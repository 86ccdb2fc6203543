// Preloaded into a server, whose clocks then show the time in the file MANUAL_CLOCK_FILE: Unix
// nanoseconds, far ahead of the real clocks. Timed waits follow that clock too, so a thread wakes up
// equally often on a busy machine, where the clock stands still for longer.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

enum { kAlarmsLimit = 64, kPollMs = 5 };
static const int64_t kMillisecond = 1000000;
static const int64_t kSecond = 1000000000;

// Wakes the threads that wait on `condition`, or else makes `timer` expire.
struct Alarm {
  int64_t deadline;  // Zero: the entry is free.
  pthread_cond_t* condition;
  int timer;
};

static struct Alarm alarms[kAlarmsLimit];
static pthread_mutex_t alarms_mutex = PTHREAD_MUTEX_INITIALIZER;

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

// A condition is signaled until its thread removes the alarm, because it may not be waiting yet.
static void* ring_manual_alarms(void* unused) {
  const struct itimerspec at_once = {.it_value = {0, 1}};
  for (;; usleep(kPollMs * 1000)) {
    pthread_mutex_lock(&alarms_mutex);
    for (struct Alarm* alarm = alarms; alarm < alarms + kAlarmsLimit; ++alarm) {
      if (alarm->deadline == 0 || alarm->deadline > manual_now()) continue;
      if (alarm->condition != NULL) {
        pthread_cond_broadcast(alarm->condition);
      } else {
        syscall(SYS_timerfd_settime, alarm->timer, 0, &at_once, NULL);
        alarm->deadline = 0;
      }
    }
    pthread_mutex_unlock(&alarms_mutex);
  }
  return unused;
}

// The server's signals must not be delivered to this thread.
static void start_alarm_thread(void) {
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  pthread_t thread;
  if (pthread_create(&thread, NULL, ring_manual_alarms, NULL) != 0) abort();
  pthread_sigmask(SIG_SETMASK, &before, NULL);
}

// The caller holds the mutex.
static struct Alarm* add_alarm(struct Alarm added) {
  static pthread_once_t once = PTHREAD_ONCE_INIT;
  pthread_once(&once, start_alarm_thread);
  for (struct Alarm* alarm = alarms; alarm < alarms + kAlarmsLimit; ++alarm) {
    if (alarm->deadline != 0) continue;
    *alarm = added;
    return alarm;
  }
  abort();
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

// Asio gives an absolute time only to make the timer expire at once.
int timerfd_settime(int timer, int flags, const struct itimerspec* value, struct itimerspec* old) {
  const struct itimerspec never = {{0, 0}, {0, 0}};
  const int64_t wait = flags == 0 ? to_nanoseconds(value->it_value) : 0;
  pthread_mutex_lock(&alarms_mutex);
  for (struct Alarm* alarm = alarms; alarm < alarms + kAlarmsLimit; ++alarm) {
    if (alarm->condition == NULL && alarm->timer == timer) alarm->deadline = 0;
  }
  if (wait > 0) add_alarm((struct Alarm){manual_now() + wait, NULL, timer});
  const long result = syscall(SYS_timerfd_settime, timer, flags, wait > 0 ? &never : value, old);
  pthread_mutex_unlock(&alarms_mutex);
  return (int)result;
}

int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock,
                           const struct timespec* time) {
  (void)clock;
  const int64_t deadline = time->tv_sec < INT64_MAX / kSecond ? to_nanoseconds(*time) : INT64_MAX;
  if (deadline <= manual_now()) return ETIMEDOUT;
  pthread_mutex_lock(&alarms_mutex);
  struct Alarm* alarm = add_alarm((struct Alarm){deadline, condition, -1});
  pthread_mutex_unlock(&alarms_mutex);
  pthread_cond_wait(condition, mutex);
  pthread_mutex_lock(&alarms_mutex);
  alarm->deadline = 0;
  pthread_mutex_unlock(&alarms_mutex);
  return deadline <= manual_now() ? ETIMEDOUT : 0;
}

// profiles.py leaves out what this function costs, so it must not be inlined.
__attribute__((noinline)) static int poll_until_manual_time(int epoll, struct epoll_event* events,
                                                            int limit, int64_t deadline) {
  int count = 0;
  while (count == 0 && manual_now() < deadline)
    count = epoll_pwait(epoll, events, limit, kPollMs, NULL);
  return count;
}

int epoll_wait(int epoll, struct epoll_event* events, int limit, int timeout_ms) {
  if (timeout_ms <= 0) return epoll_pwait(epoll, events, limit, timeout_ms, NULL);
  return poll_until_manual_time(epoll, events, limit, manual_now() + timeout_ms * kMillisecond);
}
