"""Runs one job as a process, with a time limit, and measures it."""

import collections
import contextlib
import dataclasses
import os
import pathlib
import signal
import subprocess
import threading
import time
from collections.abc import Callable

from catalog import Job

# After SIGTERM a test has this long to stop its servers.
KILL_AFTER_S = 15
# A job that hangs while it keeps printing is stopped after this many times its timeout.
MAX_TIMEOUTS = 5
# Linux divides the CPU among sessions first (autogroups), so nice alone would not put a job behind the servers.
LOWEST_PRIORITY = ["sh", "-c", '{ echo 19 >/proc/self/autogroup; } 2>/dev/null; exec nice -n 19 "$@"', "sh"]


@dataclasses.dataclass
class Result:
    job: Job
    verdict: str  # "passed", "recorded" (passed in an earlier run), "skipped", "FAILED" or "TIMEOUT".
    wall_s: float
    cpu_s: float
    log: pathlib.Path

    @property
    def has_failed(self) -> bool:
        return self.verdict not in ("passed", "recorded", "skipped")


def open_descendants(pid: int) -> list[int]:
    """Returns a pidfd of each, which cannot come to mean another process, as its ID can."""
    children = collections.defaultdict(list)
    for name in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError, IndexError):
            parent = pathlib.Path(f"/proc/{name}/stat").read_bytes().rpartition(b")")[2].split()[1]
            children[int(parent)].append(int(name))
    descriptors, pending = [], children.pop(pid, [])
    while pending:
        child = pending.pop()
        pending += children.pop(child, [])
        with contextlib.suppress(OSError):
            descriptors.append(os.pidfd_open(child))
    return descriptors


class Process:
    """Calls `on_exit` exactly once, on another thread."""

    def __init__(self, job: Job, log: pathlib.Path, on_exit: Callable[[Result], None]) -> None:
        self.job = job
        self.log = log
        self.exited = threading.Event()
        self.has_timed_out = False
        self.descendants: list[int] = []
        self.started_at = time.monotonic()
        # Through a shell, so that a missing program is an ordinary failure with a message in the log.
        prefix = LOWEST_PRIORITY if job.is_batch else ["sh", "-c", 'exec "$@"', "sh"]
        with log.open("wb") as output:
            self.child = subprocess.Popen(
                [*prefix, *(job.command or [job.name])], cwd=job.directory, env={**os.environ, **job.environment},
                stdin=subprocess.DEVNULL, stdout=output, stderr=output, start_new_session=True)
        threading.Thread(target=lambda: on_exit(self._wait()), daemon=True).start()
        threading.Thread(target=self._enforce_timeout, daemon=True).start()

    def stop(self) -> None:
        """Asks the job to exit and kills it if it does not. Returns at once."""
        # Servers have sessions of their own, so they are found while the job is still their ancestor.
        if not self.exited.is_set():
            self.descendants += open_descendants(self.child.pid)

        def escalate() -> None:
            for number in (signal.SIGTERM, signal.SIGKILL):
                if self.exited.is_set():
                    return
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(self.child.pid, number)
                self.exited.wait(KILL_AFTER_S)
        threading.Thread(target=escalate, daemon=True).start()

    def _enforce_timeout(self) -> None:
        if not (timeout_s := self.job.timeout_s):
            return
        size, printed_at = 0, self.started_at
        while not self.exited.wait(timeout_s / 10):
            now, previous_size, size = time.monotonic(), size, self.log.stat().st_size
            if size != previous_size:
                printed_at = now
            if now > min(printed_at + timeout_s, self.started_at + MAX_TIMEOUTS * timeout_s):
                self.has_timed_out = True
                self.stop()
                return

    def _wait(self) -> Result:
        _, status, usage = os.wait4(self.child.pid, 0)
        self.child.returncode = os.waitstatus_to_exitcode(status)
        self.exited.set()
        for descriptor in self.descendants:
            with contextlib.suppress(OSError):
                signal.pidfd_send_signal(descriptor, signal.SIGKILL)
            os.close(descriptor)
        verdict = {0: "passed", self.job.skip_status: "skipped"}.get(self.child.returncode, "FAILED")
        return Result(self.job, "TIMEOUT" if self.has_timed_out else verdict, time.monotonic() - self.started_at,
                      usage.ru_utime + usage.ru_stime, self.log)
