"""The count `shell`: what a server and its reaper do for a run of `true`."""

import contextlib
import os
import pathlib
import shutil
import signal

import harness
import workloads
from counted_process import CountedProcess
from counted_server import STEP_NS, CountedServer
from lockstep import Lockstep
from manual_clock import ManualClock

JOBS = 100
SET_BY_HARNESS = {"DOCKER_HOST", "KUBECONFIG", "DKRON_RESCUE_DIR"}


def find_children(parent):
    """The state of each child process, by its ID."""
    stats = {int(pid): harness.read_stat(pathlib.Path(f"/proc/{pid}/stat"))
             for pid in filter(str.isdigit, os.listdir("/proc"))}
    return {pid: fields[0] for pid, fields in stats.items() if fields[1:2] == [str(parent)]}


class ShellServer(CountedServer):
    """Each run gets a copy of the server's environment, so that must not depend on who starts the count."""

    def __init__(self, directory):
        super().__init__(directory, ManualClock(directory), {"PATH": "/usr/bin:/bin"}, name="server")

    def command(self):
        inherited = os.environ.keys() - self.environment.keys() - SET_BY_HARNESS
        valgrind, *arguments = super().command()
        return ["env", *(f"--unset={name}" for name in inherited), shutil.which(valgrind), *arguments]


class CountedReaper(CountedProcess):
    """The server forks it, so it runs under callgrind too. The commands that it executes do not."""

    name = "reaper"

    def __init__(self, server):
        (self.pid,) = find_children(server.pid)
        self.directory = server.directory
        self.log = server.log

    def is_idle(self):
        return super().is_idle() and set(find_children(self.pid).values()) <= {"Z"} and super().is_idle()

    def dump(self):
        os.kill(self.pid, signal.SIGRTMIN)  # See dump_signal.c.
        harness.eventually(lambda: any(self.directory.glob(f"profile.{self.pid}.*-*")), "the reaper writes its profile")
        self.settle()

    def close(self):
        """Callgrind keeps the server's log open in it, and closing the server waits for the end of that log."""
        os.kill(self.pid, signal.SIGKILL)


@contextlib.contextmanager
def server_and_reaper():
    with workloads.memory_directory() as directory:
        with contextlib.closing(ShellServer(directory)) as server:
            with contextlib.closing(CountedReaper(server.start())) as reaper:
                yield server, reaper


def count_shell(profiles):
    first = workloads.FIRST_RUN_AT
    with server_and_reaper() as (server, reaper):
        server.run_until(workloads.STARTED_AT)
        workloads.create_jobs(server, [
            {"name": f"run-{number:03}", "executor": "shell", "executor_config": {"command": "true"},
             "schedule": "* * * * * *", "starts_at": server.clock.format(first)} for number in range(JOBS)])
        server.run_until(first - 0.1)
        both = Lockstep(server.clock, [server, reaper], STEP_NS)
        both.run_until(first + 0.7)  # The first runs fill the caches.
        size, earlier = both.call(workloads.stored_bytes, server), both.call(workloads.count_successes, server)
        both.take_profiles()
        both.run_until(first + 1.3)
        threads = both.take_profiles(profiles / "shell")
        runs = both.call(workloads.count_successes, server) - earlier
        assert runs == JOBS, f"{runs} runs succeeded:\n{server.log()}"
        stored = both.call(workloads.stored_bytes, server) - size
    return {"shell": workloads.divide(workloads.totals(threads, stored), runs)}
