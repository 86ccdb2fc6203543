// Valgrind 3.19 lacks the pidfd calls. This lets a server's check for them pass, and lets the
// reaper watch commands that end at once.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

enum { kFilesLimit = 4096 };

static pid_t children[kFilesLimit];  // By the descriptor that stands for their pidfd.

// Waits for the child's exit, and returns a descriptor that is already readable.
static int open_ended_child(pid_t child) {
  siginfo_t info;
  while (waitid(P_PID, (id_t)child, &info, WEXITED | WNOWAIT) != 0) {
    if (errno != EINTR) return -1;
  }
  const int file = eventfd(1, EFD_CLOEXEC);
  if (file >= kFilesLimit) abort();
  if (file >= 0) children[file] = child;
  return file;
}

long syscall(long number, ...) {
  static __typeof__(syscall)* original;
  if (original == NULL) original = dlsym(RTLD_NEXT, "syscall");
  long arguments[6];
  va_list list;
  va_start(list, number);
  for (int i = 0; i < 6; ++i) arguments[i] = va_arg(list, long);
  va_end(list);
  if (number == SYS_pidfd_open && (pid_t)arguments[0] == getpid()) return eventfd(0, EFD_CLOEXEC);
  if (number == SYS_pidfd_open) return open_ended_child((pid_t)arguments[0]);
  if (number == SYS_pidfd_send_signal && (int)arguments[1] == 0) return 0;
  return original(number, arguments[0], arguments[1], arguments[2], arguments[3], arguments[4],
                  arguments[5]);
}

int waitid(idtype_t type, id_t id, siginfo_t* info, int options) {
  if (type != P_PIDFD) return (int)syscall(SYS_waitid, type, id, info, options, NULL);
  if (id < kFilesLimit && children[id] != 0)
    return waitid(P_PID, (id_t)children[id], info, options);
  errno = ECHILD;
  return -1;
}
