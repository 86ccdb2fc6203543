"""A real server under callgrind, whose clock moves only while it has nothing to do.

Its timers therefore fire after the same work, however slow or busy the machine is.
"""

import concurrent.futures
import contextlib
import signal
import subprocess
import time

import harness
from counted_process import TIMEOUT_S, CountedProcess
from manual_clock import SECOND_NS

STEP_NS = 10**7


class CountedServer(CountedProcess, harness.Server):
    def __init__(self, directory, clock, environment=None, counts_start=True, **identity):
        """Without `counts_start`, it runs several times faster until start_counting()."""
        super().__init__(directory, environment={**clock.environment, **(environment or {})}, **identity)
        self.clock = clock
        self.counts_start = counts_start
        self.pipes = f"--vgdb-prefix={directory}/vgdb"

    @property
    def pid(self):
        return self.process.pid

    def callgrind(self):
        return ["valgrind", "--tool=callgrind", "--quiet", "--separate-threads=yes", "--fair-sched=yes",
                "--vgdb-poll=500", self.pipes, f"--callgrind-out-file={self.directory}/profile.%p",
                "--instr-atstart=" + ("yes" if self.counts_start else "no")]

    def command(self):
        return [*self.callgrind(), *super().command()]

    def wait_log(self, pattern, deadline_s=TIMEOUT_S):
        return self.with_running_clock(super().wait_log, pattern, deadline_s)

    def with_running_clock(self, function, *arguments):
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            result = pool.submit(function, *arguments)
            while not concurrent.futures.wait([result], timeout=0.05).done:
                self.step()
            return result.result()

    @contextlib.contextmanager
    def suspended(self):
        self.signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.signal(signal.SIGCONT)

    def is_idle(self):
        assert self.process.poll() is None, "the server has ended:\n" + self.log()
        return super().is_idle()

    def step(self):
        self.settle()
        self.clock.advance(STEP_NS)
        time.sleep(STEP_NS / SECOND_NS)  # manual_clock.c needs half of that to notice the step.

    def run_until(self, seconds):
        assert self.clock.seconds() <= seconds, "the server needed more time than planned:\n" + self.log()
        while self.clock.seconds() < seconds:
            self.step()
        self.settle()

    def tell_callgrind(self, *command):
        subprocess.run(["vgdb", self.pipes, f"--pid={self.pid}", "--max-invoke-ms=0", *command],
                       check=True, capture_output=True, timeout=TIMEOUT_S)

    def start_counting(self):
        self.tell_callgrind("instrumentation", "on")

    def dump(self):
        self.tell_callgrind("dump")
