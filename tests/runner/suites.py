"""Which tests belong to each suite, and what is built for them."""

import dataclasses
import os
import pathlib
from collections.abc import Callable

from catalog import ROOT, Job, read_labels, read_tests, reconfigure
from timings import Timings

BUILDS = ROOT / "build"
# A copy of build/release/test-times.json. It counts until a build directory has measured a test itself.
COMMITTED_TIMES = ROOT / "tests/runner/times.json"
# These start as soon as the program is built, while the unit tests are still being compiled.
EARLY_LABELS = {"integration", "ui", "docs", "static"}
# The directories of tests/integration that also run under TSan.
TSAN_SUBJECTS = {"agent", "cluster", "recovery", "runs"}


@dataclasses.dataclass
class Stage:
    """Targets to build, and the tests that can start afterwards. Stages are built one after another."""

    name: str
    targets: list[str]
    tests: set[str]

    def build_job(self, build: pathlib.Path) -> Job:
        # Ninja would start more compilers than there are cores, which only costs memory and cache misses.
        command = ["cmake", "--build", ".", f"-j{len(os.sched_getaffinity(0))}", "--target", *self.targets]
        return Job(f"build.{self.name}", command, build, labels=frozenset({"build", "batch"}),
                   expected_s=float("inf"))


@dataclasses.dataclass
class Suite:
    build: pathlib.Path
    includes: Callable[[Job], bool]
    slowdown: float = 1.0  # Of dkron in this build. It scales the committed use of cores and the time limits.
    is_soak: bool = False  # The tests get their full sizes and new seeds.

    @property
    def ctest_arguments(self) -> list[str]:
        return ["-C", "soak"] if self.is_soak else []

    def list_tests(self, pattern: str | None = None) -> list[Job]:
        reconfigure(self.build)
        tests = read_tests(self.build, [*self.ctest_arguments, *(["-R", pattern] if pattern else [])])
        return list(filter(self.includes, tests))

    def load_tests(self, names: set[str]) -> list[Job]:
        """Call it after the build, when CTest knows the commands."""
        jobs = [job for job in read_tests(self.build, self.ctest_arguments) if job.name in names]
        committed = Timings(COMMITTED_TIMES)
        for job in jobs:
            committed.apply(job)
            if self.is_soak:
                job.environment["DKRON_SOAK"] = "1"
            if job.runs_dkron and self.slowdown != 1:
                slow_down(job, self.slowdown)
        return jobs


def slow_down(job: Job, factor: float) -> None:
    job.cores *= factor
    job.timeout_s = job.timeout_s and job.timeout_s * factor
    if "TEST_TIMEOUT_S" in job.environment:
        job.environment["TEST_TIMEOUT_S"] = f"{float(job.environment['TEST_TIMEOUT_S']) * factor:g}"


def is_in_check(job: Job) -> bool:
    """Lint is left to `./dev lint` and `./dev test`, because clang-tidy alone can take longer than all the rest."""
    return "measured" not in job.labels and job.name != "lint"


def is_in_tsan(job: Job) -> bool:
    has_subject = not TSAN_SUBJECTS.isdisjoint(read_labels(job.labels, "subject"))
    # A simulator has one thread, so it cannot have a race.
    return "unit" in job.labels or (has_subject and "measured" not in job.labels)


CHECK = Suite(BUILDS / "check", is_in_check, slowdown=2)
SUITES = {
    "release": Suite(BUILDS / "release", lambda job: True),
    "asan": Suite(BUILDS / "asan", lambda job: job.is_compiled),
    "tsan": Suite(BUILDS / "tsan", is_in_tsan, slowdown=3),
    "soak": Suite(BUILDS / "release", lambda job: bool(job.labels & {"soak", "unit"}), is_soak=True),
}


def plan_stages(tests: list[Job]) -> list[Stage]:
    def make_stage(name: str, jobs: list[Job]) -> Stage:
        return Stage(name, sorted({target for job in jobs for target in job.targets}), {job.name for job in jobs})

    early = make_stage("program", [job for job in tests if job.labels & EARLY_LABELS])
    late = make_stage("tests", [job for job in tests if not job.labels & EARLY_LABELS])
    return [stage for stage in (early, late) if stage.tests]
