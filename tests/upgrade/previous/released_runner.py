"""Runs the previous release's integration tests with that release's own runner (its tests/runner).

This is the only module that depends on the runner's interface, so it may need a change after a release.
"""

import importlib
import pathlib
import re
import signal
import sys

from accepted import Outcome

PREFIX = "integration."
# The targets that released_tree.install_programs() replaces.
CURRENT_PROGRAMS = {"dkron", "dkron_gossip_peer"}


class ReleasedRunner:
    def __init__(self, tree: pathlib.Path, build: pathlib.Path) -> None:
        sys.path.insert(0, str(tree / "tests/runner"))
        self.runner = importlib.import_module("run")
        self.suite = self.runner.Suite(build, lambda job: True)
        self.tests = {test.name.removeprefix(PREFIX): test for test in self.suite.list_tests(f"^{re.escape(PREFIX)}")}

    def run(self, names: list[str]) -> list[Outcome]:
        """Returns an outcome for each name, even if an interruption or a failed build kept that test from starting."""
        targets = {target for name in names for target in self.tests[name].targets} - CURRENT_PROGRAMS
        targets.add("ui_packages")  # Some tests rely on the build of the program to install them.
        stage = self.runner.Stage("tools", sorted(targets), {PREFIX + name for name in names})
        run = self.runner.Run(self.suite, [stage])
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, lambda *_: run.interrupt())
        results = {result.job.name.removeprefix(PREFIX): result for result in run.run()}
        print(f"The logs are in {run.logs}")
        return [Outcome(name, results[name].verdict, results[name].log.read_text(errors="replace"))
                if name in results else Outcome(name, "not started", "") for name in names]
