// With LD_PRELOAD, sets the program's wall clock nine hours ahead. If CLOCK_IS_RIGHT names a
// file, the clock is right while that file exists.
//
// Libraries keep the real time, because they pass their deadlines on to the kernel.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdlib.h>
#include <sys/auxv.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static int is_in_program(void* address) {
  Dl_info caller, program;
  return dladdr(address, &caller) && dladdr((void*)getauxval(AT_PHDR), &program) &&
         caller.dli_fbase == program.dli_fbase;
}

static int is_right(void) {
  const char* file = getenv("CLOCK_IS_RIGHT");
  return file != NULL && access(file, F_OK) == 0;
}

int clock_gettime(clockid_t clock, struct timespec* time) {
  const int status = (int)syscall(SYS_clock_gettime, clock, time);
  if (clock == CLOCK_REALTIME && is_in_program(__builtin_return_address(0)) && !is_right())
    time->tv_sec += 9 * 3600;
  return status;
}
