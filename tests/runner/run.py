"""Builds and runs a test suite, and overlaps the two. `./dev test` and `./dev soak` call it."""

import argparse
import dataclasses
import os
import pathlib
import queue
import random
import signal
import sys
import time

import report
from catalog import Job, read_tests
from process import Process, Result
from schedule import find_next

BUILDS = pathlib.Path(__file__).resolve().parents[2] / "build"


@dataclasses.dataclass
class Stage:
    """Targets to build, and the tests that can start afterwards. Stages are built one after another."""

    name: str
    build: pathlib.Path
    targets: list[str]
    selection: list[str]  # Arguments for ctest.

    def build_job(self) -> Job:
        return Job(f"build.{self.name}", ["cmake", "--build", ".", "--target", *self.targets], self.build,
                   labels=frozenset({"build", "batch"}), expected_s=float("inf"))


NEEDS_ONLY_PROGRAM = "^(integration|ui|static)$"
SUITES = {
    "release": [
        Stage("program", BUILDS / "release", ["dkron", "dkron_gossip_peer", "dkron_test_plugins"],
              ["-L", NEEDS_ONLY_PROGRAM]),
        Stage("tests", BUILDS / "release", ["all"], ["-LE", NEEDS_ONLY_PROGRAM]),
    ],
    "asan": [Stage("asan", BUILDS / "asan", ["dkron_unit_tests"], ["-L", "^(unit|sim)$"])],
    # gRPC is not instrumented, so everything that it passes between threads would count as a race.
    "tsan": [Stage("tsan", BUILDS / "tsan", ["dkron_unit_tests"], ["-L", "^(unit|sim)$", "-E", r"^unit\.rpc$"])],
    "soak": [Stage("soak", BUILDS / "release", ["all"], ["-C", "soak", "-L", "^(soak|unit)$"])],
}


class Run:
    """One run of a suite. No job is ever started twice."""

    def __init__(self, stages: list[Stage], cores: int, extra_selection: list[str], draws_seeds: bool) -> None:
        self.stages = list(stages)
        self.cores = cores
        self.extra_selection = extra_selection
        self.draws_seeds = draws_seeds
        self.logs = stages[0].build / "test-logs"
        self.waiting = [stages[0].build_job()]
        self.running: dict[str, Process] = {}
        self.exits: queue.SimpleQueue[Result] = queue.SimpleQueue()
        self.results: list[Result] = []
        self.is_interrupted = False

    def run(self) -> list[Result]:
        self.logs.mkdir(exist_ok=True)
        while (self.waiting and not self.is_interrupted) or self.running:
            job = find_next(self.waiting, [process.job for process in self.running.values()], self.cores)
            if job and not self.is_interrupted:
                self.start(job)
            elif self.running:
                self.on_exit(self.exits.get())
        return self.results

    def interrupt(self) -> None:
        self.is_interrupted = True
        for process in self.running.values():
            process.stop()

    def start(self, job: Job) -> None:
        self.waiting.remove(job)
        log = self.logs / f"{job.name}.log"
        if "build" in job.labels:
            print(f"{'started':8}{job.name:36}{log}", flush=True)
        # A simulator draws many seeds itself, and SEED would limit it to one.
        if self.draws_seeds and "sim" not in job.labels:
            job.environment["SEED"] = str(random.randrange(1, 1 << 32))
        self.running[job.name] = Process(job, log, self.exits.put)

    def on_exit(self, result: Result) -> None:
        del self.running[result.job.name]
        self.results.append(result)
        report.print_result(result)
        if "build" not in result.job.labels or result.has_failed:
            return
        stage = self.stages.pop(0)
        self.waiting += read_tests(stage.build, stage.selection + self.extra_selection)
        self.waiting += [following.build_job() for following in self.stages[:1]]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("suite", choices=SUITES)
    parser.add_argument("-R", dest="pattern", help="run only the tests whose names match this regular expression")
    arguments = parser.parse_args()

    run = Run(SUITES[arguments.suite], len(os.sched_getaffinity(0)),
              ["-R", arguments.pattern] if arguments.pattern else [],
              draws_seeds=arguments.suite == "soak" and not os.environ.get("SEED"))
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: run.interrupt())
    began = time.monotonic()
    results = run.run()
    report.print_summary(results, time.monotonic() - began)
    has_run_tests = any("build" not in result.job.labels for result in results)
    return 0 if has_run_tests and not run.is_interrupted and not any(r.has_failed for r in results) else 1


if __name__ == "__main__":
    sys.exit(main())
