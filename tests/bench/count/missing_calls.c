// Valgrind 3.19 lacks the pidfd calls, and a server checks for them when it starts. This lets that
// check pass. The counted work starts no process.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdarg.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

long syscall(long number, ...) {
  static __typeof__(syscall)* original;
  if (original == NULL) original = dlsym(RTLD_NEXT, "syscall");
  long arguments[6];
  va_list list;
  va_start(list, number);
  for (int i = 0; i < 6; ++i) arguments[i] = va_arg(list, long);
  va_end(list);
  if (number == SYS_pidfd_open && (pid_t)arguments[0] == getpid()) return eventfd(0, EFD_CLOEXEC);
  if (number == SYS_pidfd_send_signal && (int)arguments[1] == 0) return 0;
  return original(number, arguments[0], arguments[1], arguments[2], arguments[3], arguments[4],
                  arguments[5]);
}

int waitid(idtype_t type, id_t id, siginfo_t* info, int options) {
  if (type != P_PIDFD) return (int)syscall(SYS_waitid, type, id, info, options, NULL);
  errno = ECHILD;
  return -1;
}
