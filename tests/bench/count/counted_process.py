"""What can be seen of a process under callgrind: whether it is idle, and what it has done."""

import pathlib
import shutil
import time

import profiles

IDLE_SAMPLES = 2
IDLE_CPU_NS = 10**6
TIMEOUT_S = 600


class CountedProcess:
    """A subclass has `pid`, `directory`, `log()` and `dump()`, which makes callgrind write its files."""

    def on_idle(self):
        """Returns whether it gave the process something to do. A workload replaces it."""
        return False

    def read_threads(self, name):
        return [path.read_text() for path in pathlib.Path(f"/proc/{self.pid}/task").glob("*/" + name)]

    def is_idle(self):
        """Threads are read one by one, so one that has handed its work to another shows only in its CPU time."""
        try:
            before = sum(int(text.split()[0]) for text in self.read_threads("schedstat"))
            for _ in range(IDLE_SAMPLES):
                if any(text.rpartition(")")[2].split()[0] != "S" for text in self.read_threads("stat")):
                    return False
            return sum(int(text.split()[0]) for text in self.read_threads("schedstat")) - before < IDLE_CPU_NS
        except (FileNotFoundError, ProcessLookupError):
            return False  # A thread has just ended.

    def settle(self):
        began = time.monotonic()
        while not self.is_idle() or self.on_idle():
            waited_s = time.monotonic() - began
            assert waited_s < TIMEOUT_S, "the process does not become idle:\n" + self.log()
            time.sleep(min(max(0.01, waited_s / 10), 0.2))  # /proc can only be polled.

    def take_profile(self, prefix=None, left_out=profiles.BACKGROUND_WORK):
        """What each thread has done since the last call. The files are kept under `prefix`."""
        self.settle()
        self.dump()
        threads = []
        for path in sorted(self.directory.glob(f"profile.{self.pid}.*-*")):
            threads.append(profiles.read_thread(path, left_out))
            if prefix:
                shutil.copy(path, f"{prefix}.{threads[-1].number}")
            path.unlink()
        assert threads, "callgrind wrote no profile"
        return threads
