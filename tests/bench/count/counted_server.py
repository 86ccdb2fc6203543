"""A real server under callgrind, whose clock moves only while it has nothing to do.

Its timers therefore fire after the same work, however slow or busy the machine is.
"""

import concurrent.futures
import contextlib
import ctypes
import mmap
import pathlib
import shutil
import signal
import subprocess
import time

import harness
import profiles

START = 4_102_444_800  # 2100-01-01T00:00:00Z.
SECOND_NS = 10**9
STEP_NS = 10**7
IDLE_SAMPLES = 2
IDLE_CPU_NS = 10**6
TIMEOUT_S = 600


class CountedServer(harness.Server):
    def __init__(self, directory):
        library = directory / "preloaded.so"
        subprocess.run(["gcc", "-O2", "-shared", "-fPIC", "-o", library,
                        *pathlib.Path(__file__).parent.glob("*.c")], check=True)
        with open(directory / "clock", "w+b") as file:
            file.truncate(ctypes.sizeof(ctypes.c_int64))
            self.clock = ctypes.c_int64.from_buffer(mmap.mmap(file.fileno(), 0))
        self.clock.value = START * SECOND_NS
        super().__init__(directory, environment={"LD_PRELOAD": str(library), "MANUAL_CLOCK_FILE": file.name,
                                                 "LD_BIND_NOW": "1", "TZ": "UTC"})
        self.pipes = f"--vgdb-prefix={directory}/vgdb"
        self.on_idle = lambda: False  # Returns whether it gave the server something to do.

    def command(self):
        return ["valgrind", "--tool=callgrind", "--quiet", "--separate-threads=yes", "--fair-sched=yes",
                "--vgdb-poll=500", self.pipes, f"--callgrind-out-file={self.directory}/profile.%p",
                *super().command()]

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

    def read_threads(self, name):
        return [path.read_text() for path in pathlib.Path(f"/proc/{self.process.pid}/task").glob("*/" + name)]

    def is_idle(self):
        """Threads are read one by one, so one that has handed its work to another shows only in its CPU time."""
        assert self.process.poll() is None, "the server has ended:\n" + self.log()
        try:
            before = sum(int(text.split()[0]) for text in self.read_threads("schedstat"))
            for _ in range(IDLE_SAMPLES):
                if any(text.rpartition(")")[2].split()[0] != "S" for text in self.read_threads("stat")):
                    return False
            return sum(int(text.split()[0]) for text in self.read_threads("schedstat")) - before < IDLE_CPU_NS
        except (FileNotFoundError, ProcessLookupError):
            return False  # A thread has just ended.

    def settle(self):
        deadline = time.monotonic() + TIMEOUT_S
        while not self.is_idle() or self.on_idle():
            assert time.monotonic() < deadline, "the server does not become idle:\n" + self.log()
            time.sleep(0.01)  # /proc can only be polled.

    def step(self):
        self.settle()
        self.clock.value += STEP_NS
        time.sleep(STEP_NS / SECOND_NS)  # manual_clock.c needs half of that to notice the step.

    def seconds(self):
        """The server's time, since START."""
        return (self.clock.value - START * SECOND_NS) / SECOND_NS

    def run_until(self, seconds):
        assert self.seconds() <= seconds, "the server needed more time than planned:\n" + self.log()
        while self.seconds() < seconds:
            self.step()
        self.settle()

    def take_profile(self, prefix=None):
        """What each thread has done since the last call. The files are kept under `prefix`."""
        self.settle()
        subprocess.run(["vgdb", self.pipes, f"--pid={self.process.pid}", "--max-invoke-ms=0", "dump"],
                       check=True, capture_output=True, timeout=TIMEOUT_S)
        threads = []
        for path in sorted(self.directory.glob(f"profile.{self.process.pid}.*-*")):
            threads.append(profiles.read_thread(path))
            if prefix:
                shutil.copy(path, f"{prefix}.{threads[-1].number}")
            path.unlink()
        assert threads, "callgrind wrote no profile"
        return threads
