"""The measured times of each test, by which the tests are scheduled."""

import pathlib

from catalog import Job
from process import Result
from records import read_record, write_record

# A test reserves somewhat more than its average use, because its load is uneven.
MARGIN = 1.25
MIN_CORES = 0.2
# On a busy machine a test takes longer for the same CPU time. Trusting that would start even more tests at once in
# the next run, so the saved wall time grows only slowly.
MAX_WALL_GROWTH = 1.1


class Timings:
    def __init__(self, path: pathlib.Path) -> None:
        self.path = path
        self.times = read_record(self.path)

    def apply(self, job: Job) -> None:
        if job.name not in self.times:
            return
        wall_s, cpu_s = self.times[job.name]["wall_s"], self.times[job.name]["cpu_s"]
        if job.is_batch:  # Its wall time mostly shows how long it had to wait for the CPU.
            job.expected_s = cpu_s
        else:
            job.expected_s = wall_s
            used = cpu_s / wall_s
            # The margin ends at one core, so that each core can run a test with a single busy thread.
            job.cores = max(MIN_CORES, used, min(MARGIN * used, 1))

    def save(self, result: Result) -> None:
        """Only call it for a test that has passed, because any other may have ended early."""
        wall_s = result.wall_s
        if previous := self.times.get(result.job.name):
            # A test that does more work than before may also take longer.
            growth = max(MAX_WALL_GROWTH, result.cpu_s / max(previous["cpu_s"], 0.01))
            wall_s = min(wall_s, previous["wall_s"] * growth)
        self.times[result.job.name] = {"wall_s": max(round(wall_s, 2), 0.01), "cpu_s": round(result.cpu_s, 2)}
        write_record(self.path, self.times)
