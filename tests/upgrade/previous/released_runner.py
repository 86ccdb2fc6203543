"""Runs the previous release's integration tests with that release's own runner (its tests/runner).

This is the only module that depends on the runner's interface, so it may need a change after a release.
"""

import importlib
import os
import pathlib
import re
import signal
import sys

from accepted import Outcome

PREFIX = "integration."


class ReleasedRunner:
    def __init__(self, tree: pathlib.Path, build: pathlib.Path) -> None:
        sys.path.insert(0, str(tree / "tests/runner"))
        self.runner = importlib.import_module("run")
        self.build = build
        self.tests = {test.name.removeprefix(PREFIX): test
                      for test in self.runner.read_tests(build, ["-R", f"^{re.escape(PREFIX)}"])}

    def run(self, names: list[str]) -> list[Outcome]:
        """Returns an outcome for each name, even if an interruption or a failed build kept that test from starting."""
        targets = ["ui_packages"]
        if any("DKRON_TEST_PLUGINS" in self.tests[name].environment for name in names):
            targets.append("dkron_test_plugins")
        stage = self.runner.Stage("tools", self.build, targets, ["-R", f"^{re.escape(PREFIX)}({'|'.join(names)})$"])
        run = self.runner.Run([stage], len(os.sched_getaffinity(0)), [], draws_seeds=False)
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, lambda *_: run.interrupt())
        results = {result.job.name.removeprefix(PREFIX): result for result in run.run()}
        print(f"The logs are in {run.logs}")
        return [Outcome(name, results[name].verdict, results[name].log.read_text(errors="replace"))
                if name in results else Outcome(name, "not started", "") for name in names]
