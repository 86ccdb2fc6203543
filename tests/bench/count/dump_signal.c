// Makes callgrind write its files on SIGRTMIN. vgdb cannot reach the reaper, which is a forked
// process and waits without a timeout.
#include <signal.h>
#include <valgrind/valgrind.h>

static void dump_profile(int number) {
  (void)number;
  VALGRIND_MONITOR_COMMAND("dump");  // CALLGRIND_DUMP_STATS would cover only this thread.
}

__attribute__((constructor)) static void install_dump_signal(void) {
  signal(SIGRTMIN, dump_profile);
}
