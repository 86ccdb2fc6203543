"""The clock that manual_clock.c shows to the processes that preload it."""

import ctypes
import mmap
import pathlib
import subprocess
import time

START = 4_102_444_800  # 2100-01-01T00:00:00Z.
SECOND_NS = 10**9
HOUR_S = 3600


def start_for_tls():
    """A whole hour at which certificates from now are still valid, and which the real clock will not reach in time."""
    return (int(time.time()) // HOUR_S + 2) * HOUR_S


class ManualClock:
    def __init__(self, directory, start=START):
        library = directory / "preloaded.so"
        subprocess.run(["gcc", "-O2", "-shared", "-fPIC", "-o", library,
                        *pathlib.Path(__file__).parent.glob("*.c")], check=True)
        with open(directory / "clock", "w+b") as file:
            file.truncate(ctypes.sizeof(ctypes.c_int64))
            self.now = ctypes.c_int64.from_buffer(mmap.mmap(file.fileno(), 0))
        self.now.value = start * SECOND_NS
        self.start = start
        self.environment = {"LD_PRELOAD": str(library), "MANUAL_CLOCK_FILE": file.name, "LD_BIND_NOW": "1", "TZ": "UTC"}

    def advance(self, nanoseconds):
        self.now.value += nanoseconds

    def seconds(self):
        """Since the start."""
        return (self.now.value - self.start * SECOND_NS) / SECOND_NS

    def format(self, seconds):
        return format_time(seconds, self.start)


def format_time(seconds, start=START):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(start + seconds))
