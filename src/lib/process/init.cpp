#include "lib/process/init.h"

#include <sys/wait.h>
#include <unistd.h>

#include <csignal>

#include "lib/process/shutdown/stop_jobs.h"

namespace dkron::process {
namespace {

// Its own group, so that Ctrl-C at a terminal comes once and not by both ways.
void take_terminal() {
  ::setpgid(0, 0);
  ::signal(SIGTTOU, SIG_IGN);
  ::tcsetpgrp(STDIN_FILENO, ::getpgrp());
  ::signal(SIGTTOU, SIG_DFL);
}

// The kernel kills all other processes when this one exits, so the jobs are ended in order first.
[[noreturn]] void exit_like_program(int status) {
  ::signal(SIGCHLD, SIG_IGN);  // From now on the kernel collects orphans.
  while (::waitpid(-1, nullptr, WNOHANG) > 0) {
  }
  stop_jobs_of_container();
  ::_exit(WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status));
}

[[noreturn]] void collect_until_end_of(pid_t program, const sigset_t& signals) {
  for (;;) {
    int signal = 0;
    if (::sigwait(&signals, &signal) != 0) continue;
    if (signal != SIGCHLD) {
      ::kill(program, signal);
      continue;
    }
    int status = 0;
    for (pid_t pid = ::waitpid(-1, &status, WNOHANG); pid > 0;
         pid = ::waitpid(-1, &status, WNOHANG)) {
      if (pid == program) exit_like_program(status);
    }
  }
}

}  // namespace

void leave_init_behind() {
  if (::getpid() != 1) return;
  sigset_t all;
  sigset_t before;
  ::sigfillset(&all);
  ::sigprocmask(SIG_BLOCK, &all, &before);
  const pid_t program = ::fork();
  if (program > 0) collect_until_end_of(program, all);
  if (program == 0) take_terminal();
  ::sigprocmask(SIG_SETMASK, &before, nullptr);  // Also when there is no room for another process.
}

}  // namespace dkron::process
