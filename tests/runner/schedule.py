"""Decides which job starts next.

Ordinary tests share a budget of cores, and each reserves what it uses on average. Builds and batch tests run at the
lowest priority, so they need no reservation: they get whatever the ordinary tests leave idle.
"""

from catalog import Job

ROUNDING = 1e-6


def find_next(waiting: list[Job], running: list[Job], cores: int) -> Job | None:
    """Returns the longest waiting job that fits. A job that runs alone starts when nothing else is left to do."""
    if any(job.runs_alone for job in running):
        return None
    for job in sorted(waiting, key=lambda job: (job.runs_alone, -job.expected_s)):
        if fits(job, running, cores):
            return job
    return None


def fits(job: Job, running: list[Job], cores: int) -> bool:
    if job.runs_alone:
        return not running
    reserved = sum(other.cores for other in running if other.is_batch == job.is_batch)
    return reserved == 0 or reserved + job.cores <= cores + ROUNDING
