"""Several counted processes with one manual clock, of which only one runs at a time.

Each finds the same messages waiting when its turn comes, so the sizes of batches do not depend on the machine's load.
"""

import concurrent.futures
import contextlib
import os
import signal
import time

import harness
import profiles

NOTICE_S = 0.006  # manual_clock.c looks at the clock every 5 ms.
STOP_POLL_S = 0.001


def suspend(process):
    """As harness.freeze, whose pauses are too long for thousands of turns."""
    os.kill(process.pid, signal.SIGSTOP)
    for _ in range(10):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            if all(text.rpartition(")")[2].split()[0] == "T" for text in process.read_threads("stat")):
                return
        time.sleep(STOP_POLL_S)
    harness.freeze(process.pid)


@contextlib.contextmanager
def turn_of(process):
    os.kill(process.pid, signal.SIGCONT)
    time.sleep(NOTICE_S)
    yield
    process.settle()
    suspend(process)


class Lockstep:
    def __init__(self, clock, processes, step_ns):
        self.clock = clock
        self.processes = list(processes)
        self.step_ns = step_ns
        for process in self.processes:
            process.settle()
            suspend(process)

    def take_turns(self):
        for process in self.processes:
            with turn_of(process):
                pass

    def step(self):
        self.clock.advance(self.step_ns)
        self.take_turns()

    def run_until(self, seconds):
        assert self.clock.seconds() <= seconds, "the nodes needed more time than planned:" + harness.describe_logs()
        while self.clock.seconds() < seconds:
            self.step()

    def call(self, function, *arguments):
        """For a request to a node. The clock does not move."""
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            result = pool.submit(function, *arguments)
            while not result.done():
                self.take_turns()
            return result.result()

    def start_counting(self):
        for process in self.processes:
            with turn_of(process):
                process.start_counting()

    def take_profiles(self, prefix=None, left_out=profiles.BACKGROUND_WORK):
        """The threads of all processes. The files are kept under `prefix` and each process's name."""
        threads = []
        for process in self.processes:
            with turn_of(process):
                threads += process.take_profile(prefix and f"{prefix}.{process.name}", left_out)
        return threads
