"""Builds and runs the tests that your changes can affect, and a smoke set. `./dev check` calls it."""

import argparse
import pathlib
import sys

from catalog import ROOT, Job
from changes import Baseline, find_changed, read_commit, read_declarations, read_working_tree
from impact import Impact
from passes import Passes
from run import Run, run_to_end
from suites import CHECK, Suite, plan_stages


def parse_arguments(words: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev check", description=__doc__)
    choice = parser.add_mutually_exclusive_group()
    choice.add_argument("--all", action="store_true", help="select every test, whatever has changed")
    choice.add_argument("-R", dest="pattern", help="run the tests whose names match, even if they have passed before")
    choice.add_argument("--since", metavar="COMMIT", help="compare with this commit instead of the last full pass")
    parser.add_argument("--list", action="store_true", help="only print the selected tests, and why each is selected")
    return parser.parse_args(words)


def select_affected(tests: list[Job], changed: set[str], impact: Impact) -> dict[str, str]:
    """Returns the reason for each selected test, by name."""
    reasons = {}
    for job in tests:
        if inputs := impact.find_inputs(job, changed):
            reasons[job.name] = inputs[0]
        elif "smoke" in job.labels:
            reasons[job.name] = "smoke set"
    return reasons


def check(root: pathlib.Path, suite: Suite, arguments: argparse.Namespace) -> bool:
    tests = suite.list_tests(arguments.pattern)
    # Read before the build, so that an edit during the run still counts as a change in the next one.
    files = read_working_tree(root)
    declarations = read_declarations(suite.list_tests() if arguments.pattern else tests)
    baseline = Baseline(root, suite.build, declarations)
    impact = Impact(root, suite.build)
    if arguments.all or arguments.pattern:
        reasons = {job.name: "requested" for job in tests}
    else:
        changed = find_changed(read_commit(root, arguments.since) if arguments.since else baseline.snapshot, files)
        reasons = select_affected(tests, changed, impact)
        for name in find_changed(baseline.declarations, declarations) & declarations.keys():
            reasons.setdefault(name, "its declaration")
        print(f"Changed files: {len(changed)}. Selected tests: {len(reasons)} of {len(tests)}.", flush=True)
        if unnamed := sorted(filter(impact.affects_everything, changed)):
            print(f"All tests are selected, because none names {unnamed[0]} as its source.", flush=True)
    if arguments.list:
        for name, reason in sorted(reasons.items()):
            print(f"{name:36}{reason}")
        return True
    stages = plan_stages([job for job in tests if job.name in reasons])
    passes = Passes(root, suite.build, files, impact.find_inputs, repeats=bool(arguments.pattern))
    has_passed = run_to_end(Run(suite, stages, passes))
    if has_passed and not arguments.pattern and not arguments.since:
        baseline.move_to(files, declarations)
    return has_passed


if __name__ == "__main__":
    sys.exit(0 if check(ROOT, CHECK, parse_arguments(sys.argv[1:])) else 1)
