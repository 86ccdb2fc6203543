"""Builds and runs a test suite, and overlaps the two. `./dev test` and `./dev soak` call it."""

import argparse
import os
import pathlib
import queue
import random
import signal
import sys
import time

import report
from catalog import ROOT, Job
from changes import is_checkout, read_working_tree
from impact import Impact
from passes import Passes
from process import Process, Result
from schedule import find_next
from suites import SUITES, Stage, Suite, plan_stages
from timings import Timings


class Run:
    """One run of a suite. No job is ever started twice. With `passes`, a test that has passed before is left out."""

    def __init__(self, suite: Suite, stages: list[Stage], passes: Passes | None = None) -> None:
        self.suite = suite
        self.stages = list(stages)
        self.cores = len(os.sched_getaffinity(0))
        self.draws_seeds = suite.is_soak and not os.environ.get("SEED")
        self.passes = passes
        self.timings = Timings(suite.build / ("soak-times.json" if suite.is_soak else "test-times.json"))
        self.logs = suite.build / "test-logs"
        self.waiting: list[Job] = []
        self.running: dict[str, Process] = {}
        self.exits: queue.SimpleQueue[Result] = queue.SimpleQueue()
        self.results: list[Result] = []
        self.is_interrupted = False

    def run(self) -> list[Result]:
        self.logs.mkdir(exist_ok=True)
        self.begin_stage()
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

    def begin_stage(self) -> None:
        if self.stages and self.stages[0].targets:
            self.waiting.append(self.stages[0].build_job(self.suite.build))
        elif self.stages:
            self.on_stage_built()

    def on_stage_built(self) -> None:
        for job in self.suite.load_tests(self.stages.pop(0).tests):
            if self.passes and self.passes.has_passed(job):
                self.results.append(Result(job, "recorded", 0, 0, self.logs / f"{job.name}.log"))
            else:
                self.timings.apply(job)
                self.waiting.append(job)
        self.begin_stage()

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
        if self.passes and result.has_failed and not self.is_interrupted:
            self.passes.forget(result.job)
        # A test that was asked to stop may exit with status 0 before its last case.
        if result.verdict != "passed" or self.is_interrupted:
            return
        if "build" in result.job.labels:
            self.on_stage_built()
            return
        self.timings.save(result)
        if self.passes:
            self.passes.record(result.job)


def run_to_end(run: Run) -> bool:
    """Prints the summary, and returns whether there were tests and all of them have passed."""
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: run.interrupt())
    began = time.monotonic()
    results = run.run()
    report.print_summary(results, time.monotonic() - began)
    has_run_tests = any("build" not in result.job.labels for result in results)
    return has_run_tests and not run.is_interrupted and not any(result.has_failed for result in results)


def parse_arguments(words: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("suite", choices=SUITES)
    parser.add_argument("-R", dest="pattern", help="run the tests whose names match, even if they have passed before")
    parser.add_argument("--all", action="store_true", help="also run the tests that have passed before")
    return parser.parse_args(words)


def run_suite(root: pathlib.Path, suite: Suite, arguments: argparse.Namespace) -> bool:
    stages = plan_stages(suite.list_tests(arguments.pattern))
    passes = None
    if not suite.is_soak and is_checkout(root):
        passes = Passes(root, suite.build, read_working_tree(root), Impact(root, suite.build).find_possible_inputs,
                        repeats=arguments.all or bool(arguments.pattern))
    return run_to_end(Run(suite, stages, passes))


if __name__ == "__main__":
    given = parse_arguments(sys.argv[1:])
    sys.exit(0 if run_suite(ROOT, SUITES[given.suite], given) else 1)
